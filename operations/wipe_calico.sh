# shellcheck shell=sh
# Deletes what Calico has left on a node where it no longer runs. Its IP sets stay until the next boot,
# without effect: the machines have no ipset(8).
: "${calico?}"
if [ -e "$calico" ]; then
	for table in raw mangle filter nat; do
		rules=$(iptables-save -t $table)
		printf '%s\n' "$rules" | awk -v table=$table '
			/^:cali-/ { flush = flush "-F " substr($1, 2) "\n"; drop = drop "-X " substr($1, 2) "\n" }
			/^-A / && $2 !~ /^cali-/ && /--comment "?cali:/ { hooks = hooks "-D" substr($0, 3) "\n" }
			END { printf "*%s\n%s%s%sCOMMIT\n", table, hooks, flush, drop }' |
			iptables-restore --wait 10 --noflush
	done
	nft delete table arp calico-arp 2>/dev/null || :
	ip link delete vxlan.calico 2>/dev/null || :
	ip -4 route flush proto 80 # Felix's number for its routes to other nodes
	rm -f /etc/cni/net.d/*calico* /opt/cni/bin/calico /opt/cni/bin/calico-ipam
	rm -rf /var/log/calico "$calico" # the last one shows the next run what is left to do
fi
