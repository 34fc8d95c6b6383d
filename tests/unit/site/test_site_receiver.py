"""The file of the receiver, with values that curl would read otherwise than they were meant."""

import pytest

from deploys.notify.send import send
from homelab.site.rules.notify import notify, read_receiver
from tests.unit.documents.document_sites import lab
from tests.unit.message_receiver import TOKEN, receiving, write_options

MAIL = ('url = "smtp://127.0.0.1"', 'mail-rcpt = "b@lan"')


@pytest.mark.parametrize(
    "line", ['url = "{} "', 'url = " {}" # my phone', "url = '{}\xa0'", "{}\u200b", '"{}\u200b"']
)
def test_blanks_around_a_copied_url_are_ignored(tmp_path, line):
    with receiving() as receiver:
        url = f"http://127.0.0.1:{receiver.server_port}/{TOKEN}"
        file = write_options(tmp_path, line.format(url))
        assert read_receiver(file).endswith(f'url "{url}"\n')
        assert send(file, "lab", "x") == ""
        assert receiver.got == [("lab", "x")]


@pytest.mark.parametrize(
    ("line", "problem"),
    [
        (f"user = me@lan:{TOKEN} efgh ijkl mnop", "a password with a space or a quote"),
        (f'-u "me@lan:{TOKEN}"efgh"', "a password with a space or a quote"),
        (f'user = "me:{TOKEN}\\s"', "a password with a backslash"),
        (f"header = Authorization: Bearer {TOKEN}", "a header that ends at its first space"),
        (f"token = {TOKEN}", "token, which is no option of curl,"),
        (f"Authorization: Bearer {TOKEN}", "authorization, which is no option of curl,"),
        (f'headers = "Authorization: {TOKEN}"', "headers, which is no option of curl,"),
        (f'url = "https://lan/a" -H "Authorization: {TOKEN}"', "a second option"),
        ('mail-rcpt = "a@lan, c@lan"', "more than one address"),
        ("mail-rcpt = a@lan,c@lan", "more than one address"),
        ('mail-from = "Rack <a@lan>"', "a name before the address"),
    ],
)
def test_check_names_the_line_that_curl_would_misread(tmp_path, line, problem):
    (fault,) = notify(lab(notify=str(write_options(tmp_path, *MAIL, line))))
    assert fault.problem == f"has {problem} in line 4"
    assert TOKEN not in fault.fix


@pytest.mark.parametrize(
    "line",
    ['user = "me@lan:abcd efgh"', r'user = "me@lan:a\"b"', 'user = me@lan:a"b', "user = me:a # b c",
     'user = "me:a" # the "old" one', 'user = "me:a",', 'mail-from = "<a@lan>"', 'mail-from = ""',
     'mail-rcpt = "a@lan" # not c@lan, <d@lan>', "mail-rcpt = a@lan # or c@lan",
     r'user = "me:a\\s"', r"user = me:a\s", 'header = "Authorization: Bearer a"'],
)  # fmt: skip
def test_lines_that_work_stay_as_they_are(tmp_path, line):
    file = write_options(tmp_path, *MAIL, line)
    assert read_receiver(file) == file.read_text()


@pytest.mark.parametrize("login", ['user = "me:a"', 'header = "Authorization: Bearer a"'])
def test_a_password_is_not_sent_by_http_by_default(tmp_path, login):
    assert not list(notify(lab(notify=str(write_options(tmp_path, "url = localhost/a")))))
    (fault,) = notify(lab(notify=str(write_options(tmp_path, "url = localhost/a", login))))
    assert "without a scheme" in fault.problem
