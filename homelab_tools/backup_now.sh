# shellcheck shell=sh
# Run a timer's job now, and print what it says. As a unit it has its sandbox, and outlasts the login.
: "${job?}"
# "start" would wait for the retry of a job that has failed, and "restart" would kill one that runs.
while [ "$(systemctl show -P SubState "$job")" = start ]; do sleep 1; done
# Or Ceph's job would leave out the volumes that a failed try has saved: ceph_progress.py.
rm -f "/run/$job.tried"
since=$(date +%s.%6N)
systemctl restart "$job" 2>/dev/null && [ "$(systemctl show -P ConditionResult "$job")" = yes ]
code=$?
journalctl --sync
journalctl --quiet --output=cat --since="@$since" "_SYSTEMD_UNIT=$job.service"
[ $code = 0 ] || echo "$job has failed" >&2
exit $code
