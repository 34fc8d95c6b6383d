# shellcheck shell=sh
# Makes packages of the next version from the installed packages "$@", with their scripts and
# conffiles, and installs them. dpkg-repack does the same, but neither it nor a package mirror is
# available here.
set -e
work=$(mktemp -d); trap 'rm -rf "$work"' EXIT; chmod 755 "$work"
for name in "$@"; do
  root=$work/$name; mkdir -p "$root/DEBIAN"; : >"$root/DEBIAN/md5sums"
  dpkg-query -L "$name" | while read -r path; do
    [ ! -e "$path" ] && [ ! -L "$path" ] && continue
    case $path in /bin | /sbin | /lib) mkdir -p "$root$path"; continue ;; esac  # merged into /usr
    if [ -d "$path" ] && [ ! -L "$path" ]; then mkdir -p "$root$path"
    else mkdir -p "$root${path%/*}"; cp -a "$path" "$root$path"; fi
  done
  for part in preinst postinst prerm postrm conffiles triggers; do
    file=/var/lib/dpkg/info/$name.$part
    [ ! -e "$file" ] || cp -a "$file" "$root/DEBIAN/$part"
  done
  dpkg-query -s "$name" | sed -E '/^(Status|Conffiles):/d; /^ \//d; s/^Version: .*/&+homelab1/' \
    >"$root/DEBIAN/control"
  dpkg-deb --root-owner-group -Znone -b "$root" "$work/$name.deb" >/dev/null
done
DEBIAN_FRONTEND=noninteractive apt-get install -q -y "$work"/*.deb
