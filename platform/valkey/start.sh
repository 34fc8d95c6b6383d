#!/bin/sh
# Starts Valkey, or Sentinel, which chooses another primary when the present one is gone. Both write
# what they have learned into their configuration file, so it is made only once.
# shellcheck disable=SC3028 # Kubernetes sets HOSTNAME
set -eu
umask 077
password=${REDISCLI_AUTH:-} # valkey-cli reads this variable too
case $password in '' | *[![:graph:]]* | *[\"\'\\]*)
	echo 'the Secret valkey/password needs a password in ASCII without spaces, quotes and backslashes' >&2
	exit 1
	;;
esac
role=$1
config=/data/$role.conf
# Kubernetes has these variables for each Service. Sentinel would wait for a name server, which may
# have died with the primary.
own=$(printenv "VALKEY_${HOSTNAME#valkey-}_SERVICE_HOST") || {
	echo "the Service $HOSTNAME is not there yet" >&2
	exit 1
}
primary=$VALKEY_0_SERVICE_HOST
if ! grep -qswF "$own" "$config"; then
	# On a first start, the first pod is the primary. Later, the other Sentinels know the primary.
	ask() { timeout 3 valkey-cli --user default -h "$SENTINEL_SERVICE_HOST" -p 26379 sentinel "$1" main; }
	known=$(ask get-primary-addr-by-name | sed -n '1{/^[0-9.]*$/p}') # an error is no address
	primary=${known:-$primary}
	if [ "$role" = valkey ] && [ "$primary" = "$own" ]; then
		replicas=$(ask replicas) || known=
		if [ -z "$known" ] || [ -n "$replicas" ]; then
			echo 'the others would copy an empty primary; wait for the Sentinels' >&2
			exit 1
		fi
	fi
	case $role in
	valkey)
		cat <<-END
			dir /data
			protected-mode no
			appendonly yes
			replica-announce-ip $own
			# A primary without any replica is cut off, or new: it refuses to write.
			min-replicas-to-write 1
		END
		[ "$primary" = "$own" ] || echo "replicaof $primary 6379"
		;;
	sentinel)
		cat <<-END
			port 26379
			protected-mode no
			sentinel announce-ip $own
			sentinel monitor main $primary 6379 2
			sentinel down-after-milliseconds main 5000
			sentinel failover-timeout main 10000
		END
		;;
	esac >"$config.new"
	mv "$config.new" "$config"
fi
# These settings are made at each start. With the user's name, a pod that has no password yet accepts
# the login too, so the pods can get it one after the other.
{
	grep -Ev '^(requirepass|user default|(primary|master)(user|auth)|maxmemory|sentinel (auth|sentinel)-(user|pass)) ' "$config"
	echo "requirepass $password"
	if [ "$role" = valkey ]; then
		printf '%s\n' 'primaryuser default' "primaryauth $password" 'maxmemory 512mb'
	else
		printf 'sentinel %s\n' 'auth-user main default' "auth-pass main $password" \
			'sentinel-user default' "sentinel-pass $password"
	fi
} >"$config.new"
sync "$config.new"
mv "$config.new" "$config"
if [ "$role" = sentinel ]; then set -- --sentinel; else set --; fi
exec valkey-server "$config" "$@"
