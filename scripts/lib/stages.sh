# shellcheck shell=bash
# What scripts/test and scripts/search share: builds, test runs, and the report. The caller sets $results and $stages.

refuse() {
  echo "$1" >&2
  exit 2
}

# Arguments: a word, and a list of words.
is_among() {
  [[ " $2 " == *" $1 "* ]]
}

prepare_run() {
  if ! command -v dotnet >/dev/null 2>&1 || ! dotnet --list-sdks | grep -q '^11\.'; then
    echo "The .NET 11 SDK is needed to build and test Keva, and was not found (see https://dotnet.microsoft.com/download)." >&2
    exit 1
  fi

  trap 'dotnet build-server shutdown --vbcscompiler >/dev/null 2>&1' EXIT

  # 'dotnet test' handles Ctrl-C itself. Without this trap, the stage would count as failed, and the next one would begin.
  trap 'exit 130' INT

  # Most processes here, including the compiler, exit before profile-guided optimization pays off. W^X slows down their JIT compiler.
  export DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0

  # One compiler for all projects, also of the latest release: it has to warm up only once.
  export UseSharedCompilation=true KEVA_SHARE_COMPILER=1

  # Each stage sets these itself, so that the caller's environment cannot change its result.
  unset KEVA_PROGRAM KEVA_NATIVE_PROGRAM KEVA_TIME_LIMITS KEVA_RESTARTS KEVA_GOSSIP_MINUTES KEVA_REWRITE KEVA_WRITE_RELEASED
  unset KEVA_SYSTEMD_IMAGE "${!KEVA_FUZZ_@}" "${!KEVA_STORY_@}"
  export KEVA_BUILT_RELEASES=none
}

# Arguments: a name, and a command. Runs the command, and writes its duration and its result to the file "result" for the report.
record() {
  local name=$1 began=$SECONDS result=ok place=${results:?}/$1
  shift
  echo "== $name"
  mkdir -p "$place"
  "$@" || result=FAILED
  if [ -z "${may_skip:-}" ] && grep -qs 'outcome="NotExecuted"' "$place"/*.trx; then
    result=FAILED
  fi

  printf '%s\t%s\t%s\n' "$name" $((SECONDS - began)) $result >"$place/result"
  [ $result = ok ]
}

# Arguments: the names of stages. Succeeds if this run has one of them.
is_wanted() {
  local name
  for name; do
    ! is_among "$name" "${stages:?}" || return 0
  done
  return 1
}

# Like record, but only if this run has the stage.
stage() {
  ! is_wanted "$1" || record "$@"
}

build() {
  dotnet build Keva.sln -c Release --nologo -v quiet "$@"
}

# The commit of the latest release, which is the only old program that tests start.
neighbour_commit() {
  sed -n 's/.* const string Neighbour = "\(.*\)";/\1/p' tests/Keva.Cluster.Tests/Released/Releases.cs
}

# A build beside running nodes would stall them, so this build comes first.
build_neighbour() {
  KEVA_BUILT_RELEASES=$(neighbour_commit)
  dotnet artifacts/bin/Keva.Benchmarks/release/Keva.Benchmarks.dll build-commits "$KEVA_BUILT_RELEASES"
}

find_systemd_image() {
  KEVA_SYSTEMD_IMAGE=$(scripts/lib/systemd-image) && export KEVA_SYSTEMD_IMAGE
}

# Arguments: the project, a filter by the traits in tests/Keva.Tests/Tier.cs, and options for 'dotnet test'.
run() {
  local project=$1 filter=$2
  shift 2
  dotnet test "artifacts/bin/$project/release/$project.dll" --nologo --filter "($filter)${only:+&($only)}" \
    --logger "trx;LogFilePrefix=$project" --results-directory "$place" "$@"
}

# As in scripts/simulate, the simulator collects garbage rarely.
run_simulator() {
  DOTNET_GCgen0size=0x40000000 run Keva.Simulator.Tests "$@"
}

# Ordinary builds live for a few seconds here. Call counting and recompilation cost such processes more than they gain.
run_nodes() {
  DOTNET_TC_CallCounting=0 run Keva.Cluster.Tests "$@"
}

run_timed() {
  KEVA_TIME_LIMITS=1 run_nodes "$1" -- xUnit.ParallelizeTestCollections=false
}

# Argument: a list of the names of builds and stages. Fails if one of them has failed.
report() {
  local name file files=()
  for name in $1; do
    for file in "$results/$name/result" "$results/$name"/*.trx; do
      [ ! -e "$file" ] || files+=("$file")
    done
  done
  awk -v maySkip="${may_skip:-}" -v seconds="$SECONDS" -f scripts/lib/test-report.awk "${files[@]}" </dev/null
}
