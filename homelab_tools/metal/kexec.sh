# shellcheck shell=sh
# Prints "member" on a machine of a cluster. Any other gets kexec and a folder for the live system,
# and prints the files of its network.
: "${claim?}" "${folder?}"
set -e
if [ -e "$claim" ] || [ -e /etc/kubernetes/kubelet.conf ]; then
	echo member
	exit
fi
if ! command -v kexec >/dev/null; then
	apt-get update >&2
	# By Debian 12's default, each later reboot would be a kexec, past the firmware and GRUB.
	echo 'kexec-tools kexec-tools/load_kexec boolean false' | debconf-set-selections
	DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-remove kexec-tools >&2
fi
rm -rf "$folder"
mkdir -m 0700 "$folder"
cd /etc/systemd/network 2>/dev/null || exit 0
for file in *.link *.netdev *.network; do
	# The copies are readable by all, so a tunnel with its secret key stays behind.
	! grep -qsE '^\s*(Private|Preshared)?Key\s*=' "./$file" || continue
	[ ! -f "$file" ] || echo "file $file $(base64 -w0 "./$file")"
done
