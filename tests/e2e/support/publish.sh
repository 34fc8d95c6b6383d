# shellcheck shell=sh
# Installs version 1 of the package "tea" on a machine, and offers version 2, which needs a reboot unless
# `needs` is empty. The repository is on the machine itself, so the test needs no internet.
set -eu
build=$(mktemp -d)
mkdir -p "$build/DEBIAN" /repository
cd /repository
for version in 1 2; do
	printf 'Package: tea\nVersion: %s\nArchitecture: all\nMaintainer: a\nDescription: a\n' $version \
		>"$build/DEBIAN/control"
	printf '#!/bin/sh\n[ %s = 1 ] || touch /run/reboot-required\n' $version >"$build/DEBIAN/postinst"
	[ -n "${needs-reboot}" ] || echo '#!/bin/sh' >"$build/DEBIAN/postinst"
	chmod 755 "$build" "$build/DEBIAN/postinst"
	dpkg-deb --build "$build" tea.deb
	[ $version = 2 ] || dpkg --install tea.deb
done
{
	dpkg-deb --field tea.deb
	echo 'Filename: ./tea.deb'
	echo "Size: $(stat -c %s tea.deb)"
	echo "SHA256: $(sha256sum tea.deb | cut -c 1-64)"
} >Packages
rm -r "$build"
