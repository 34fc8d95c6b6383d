# shellcheck shell=sh
# Puts the version back that this machine ran before its upgrade. The upgrade's first step writes this
# script to the machine, and a later step that fails runs it. etcd is not touched: its manifest and its
# data stay as they are.
: "${way_back?}" "${old?}" "${new?}" "${runtime?}" "${pods?}" "${logs?}" "${recorded?}"
: "${report?}" "${wait?}" "${finish?}"
mkdir -p "$logs"
[ -e "$way_back/back" ] || : >"$logs/report"
exec >>"$logs/report" 2>&1 # if the controller is dead, a program that prints to it fails

put_back() (
	set -eu
	cp -R /var/log/pods/kube-system_kube-* "$logs" 2>/dev/null || : # kubelet deletes them with their pods
	trap 'systemctl start kubelet' EXIT # also if a command below fails
	systemctl stop kubelet # it must never be newer than the API server
	cd "$way_back/files"
	# shellcheck disable=SC2044 # no file has white space in its name
	for file in $(find . -type f); do
		copy=${file%/*}/.homelab-copy # hidden, because kubelet reads all other files of its folder
		cp -p "$file" "/$copy"
		mv -f "/$copy" "/$file"
	done
	systemctl restart "$runtime"
	# A kubelet that starts while its API server is away does not end pods of another version.
	for pod in $pods; do
		crictl pods -q --namespace '^kube-system$' --label "component=$pod" | xargs -r crictl rmp -f >/dev/null
	done
)

code=0
if [ ! -e "$way_back/back" ]; then # with it, only the API's part is left, and the copies may be outdated
	sh -c "$report"
	put_back
	code=$? # not "if put_back", which would end the effect of set -e
fi
if [ $code = 0 ] && sh -c "$wait"; then
	: >"$way_back/back"
	# the first control plane's upgrade has written the new version into the cluster's records
	[ ! -e "$way_back/records" ] ||
		again kubeadm init phase upload-config all --config "$recorded" >/dev/null || code=1
	sh -c "$finish" || code=1
	echo "the upgrade of $(hostname) to $new failed, see above. It runs $old again."
	if [ $code = 0 ]; then
		rm -rf "$way_back"
	else
		echo "But the API did not answer: the node may be cordoned, and the cluster's records may name $new.
To try that again, run there: sudo sh $way_back/put-back; sudo cat $logs/report"
	fi
else
	echo "the upgrade of $(hostname) to $new failed, and $old does not run again either, see above."
fi
echo "Logs of the new version: $logs, and: sudo journalctl -u kubelet
Remove the cause, then run the same command again: it upgrades this machine again."
