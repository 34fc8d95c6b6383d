# shellcheck shell=sh
# The part of the survey about apt; sources.py judges it.

# package_sources PACKAGE...: the packages that are missing.
package_sources() {
	[ $# = 0 ] || echo "@apt missing $*"
	# A running apt looks like an interrupted one. proc_locks(5) names device and inode.
	lock=$(stat -c '%Hd %Ld %i' /var/lib/dpkg/lock-frontend 2>/dev/null)
	# shellcheck disable=SC2086 # three words
	if [ -n "$lock" ] && grep -qs "$(printf ' %02x:%02x:%s ' $lock)" /proc/locks; then
		echo '@apt busy yes'
		return
	fi
	for file in /var/lib/dpkg/updates/[0-9]*; do
		[ ! -e "$file" ] || { echo '@apt interrupted yes'; break; }
	done
	# SITE is the address without user and password.
	# shellcheck disable=SC2016 # apt's variables
	if ! listed=$(apt-get indextargets --no-release-info 'Created-By: Packages' \
		-o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= -o Dir::State::Lists=/nonexistent \
		--format '@source $(SOURCESENTRY) $(RELEASE) $(SITE)' 2>&1); then
		echo "@apt unreadable $(first_error "$listed")"
		return
	fi
	echo "$listed" | grep '^@source ' | uniq || :
	echo '@apt listed yes'
	[ $# = 0 ] || (try_install "$@")
}

first_error() { printf '%s\n' "$1" | sed -n 's|//[^/ ]*[@]|//|g; /^E: /{s///p;q}' | grep . || echo failed; }

# Fetches the lists into a folder that is deleted again, so the machine stays as it is.
try_install() {
	new=$(mktemp -d 2>&1) || { echo "@apt update $new"; return; }
	trap 'rm -r "$new"' EXIT
	trap 'exit 1' HUP PIPE TERM
	chmod 755 "$new" # apt fetches as the user _apt
	mkdir -p "$new/lists/partial"
	cp -a /var/lib/apt/lists/*_* "$new/lists" 2>/dev/null # apt goes on with an old list
	printf '#clear APT::Update::%s;\n' Pre-Invoke Post-Invoke Post-Invoke-Success >"$new/no-hooks"
	ask() {
		timeout 80 apt-get -q -c "$new/no-hooks" -o Dir::State::Lists="$new/lists" \
			-o Dir::Cache::pkgcache="$new/packages" -o Dir::Cache::srcpkgcache= \
			-o Dir::Log::Planner=/dev/null -o Acquire::Languages=none -o Acquire::Retries=1 \
			-o Acquire::IndexTargets::deb-src::Sources::DefaultEnabled=false \
			-o Acquire::http::Timeout=15 "$@" </dev/null 2>&1
	}
	said=$(ask update)
	case $? in
	0) ;;
	124) echo '@apt slow yes'; return ;;
	*) echo "@apt update $(first_error "$said")" ;;
	esac
	# "Err:3 ADDRESS SUITE InRelease", then the reason. A flat source may have no suite.
	# It counts only if the summary names it: apt also prints this for each compression that it tries.
	echo "$said" | awk '/^Err:/ { source = (NF > 3 ? $3 : "/") " " $2
		getline; $1 = $1; why[source] = $0; site[source] = substr(source, index(source, " ") + 1) }
		/^[EW]: / { final = final $0 }
		END { gsub("//[^/ ]*[@]", "//", final)
			for (s in why) if (index(final, site[s])) print "@source-error", s, why[s] }'
	! echo "$said" | grep -q '^Err:' ||
		echo "@apt fetches $(ask install --print-uris --no-install-recommends "$@" |
			sed -n "s|//[^/ ]*[@]|//|; s/^'\([^']*\)'.*/\1/p" | paste -sd' ')"
	# shellcheck disable=SC2016 # apt's variables
	ask indextargets --format '@source-release $(RELEASE) $(SITE) $(CODENAME)' 'Origin: Debian' |
		grep '^@source-release ' | uniq
	said=$(ask install --simulate --no-install-recommends "$@")
	case $? in
	0) ;;
	124) echo '@apt slow yes' ;;
	*) echo "@apt install $(first_error "$said")" ;;
	esac
	echo "$said" | sed -n "s/^E: Unable to locate package //p; s/^E: Package '\(.*\)' has no inst.*/\1/p" |
		paste -sd' ' | sed -n 's/^./@apt unknown &/p'
	# Inst socat (1.7.4.4-2 Debian:12.11/stable [amd64])
	! echo "$said" | grep -E '^Inst .* Debian(-Security)?:' | grep -qvE "[a-z]:${VERSION_ID:-0}[./-]" ||
		echo '@apt mixes yes'
}
