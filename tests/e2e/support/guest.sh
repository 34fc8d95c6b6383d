#!/bin/busybox sh
# shellcheck shell=sh
# The first process of the guest in guest.py. Like the starter's example, it serves its second disk.
/bin/busybox --install -s /bin
export PATH=/bin
mkdir -p /proc /sys /data /www/cgi-bin /etc/acpi/PWRF /var/run
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t devtmpfs devtmpfs /dev
for module in /modules/*; do insmod "$module"; done

if grep -qx data /sys/block/vdb/serial; then
	mount -t ext4 /dev/vdb /data || { mke2fs -i 1048576 /dev/vdb && mount -t ext4 /dev/vdb /data; }
fi
echo "boot $(cat /proc/sys/kernel/random/boot_id)" >>/data/diary

program() { { echo '#!/bin/sh' && cat; } >"$1" && chmod +x "$1"; }
program /etc/acpi/PWRF/00000080 <<'END'
echo shutdown >>/data/diary
umount /data
poweroff -f
END
program /etc/lease <<'END'
[ "$1" != bound ] || { ip address add "$ip/$mask" dev eth0 && ip route add default via $router; }
END
program /www/cgi-bin/diary <<'END'
[ -z "$QUERY_STRING" ] || echo "$QUERY_STRING" >>/data/diary
printf 'Content-Type: text/plain\r\n\r\n'
cat /data/diary
END

acpid -d &
ip link set eth0 up
udhcpc -q -s /etc/lease
httpd -p 8080 -h /www
while :; do sleep 3600; done
