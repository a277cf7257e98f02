# shellcheck shell=bash
# For the scripts that read the output of scripts/release. The caller defines fail.

need_programs() {
  local program
  for program; do
    type -P "$program" >/dev/null || fail "the program '$program' is needed, and was not found."
  done
}

digest_of() { echo "sha256:$(sha256sum <"$1" | cut -c1-64)"; }

# Argument: the output of scripts/release. Prints its version, provided that no file has changed, is missing or was added.
checked_version_of() {
  [ -f "$1/SHA256SUMS" ] || fail "$1 is no output of scripts/release: it lacks SHA256SUMS."
  diff <(sort "$1/SHA256SUMS") <(cd "$1" && sha256sum -- * | grep -v ' SHA256SUMS$' | sort) >&2 ||
    fail "the files in $1 differ from SHA256SUMS."
  sed -n 's/.* keva-\(.*\)\.tgz$/\1/p' "$1/SHA256SUMS"
}
