# shellcheck shell=sh
# Succeeds if kubelet knows the UID of each static pod that runs. That UID is a hash of kubelet's own
# form of the manifest, so another version may compute another one. It then kills the pod as an
# orphan, some seconds after its start: HandlePodCleanups in
# https://github.com/kubernetes/kubernetes/blob/v1.36.4/pkg/kubelet/kubelet_pods.go
: "${port?}"
client=/etc/kubernetes/pki/apiserver-kubelet-client
wanted=$(curl -fsSk --noproxy '*' --max-time 5 --cert $client.crt --key $client.key \
	"https://127.0.0.1:$port/pods") || exit 1
running=$(crictl ps -o json --label io.kubernetes.pod.namespace=kube-system) || exit 1
# The UID of every other pod has dashes.
uids=$(printf '%s\n' "$running" | sed -n 's/^ *"io\.kubernetes\.pod\.uid": *"\([0-9a-f]*\)",\{0,1\}$/\1/p')
[ -n "$uids" ] || {
	echo 'no static pod runs'
	exit 1
}
for uid in $uids; do
	case $wanted in
	*"\"kubernetes.io/config.hash\":\"$uid\""*) ;;
	*)
		echo "it has yet to replace the pod with the UID $uid"
		exit 1
		;;
	esac
done
echo 'it does'
