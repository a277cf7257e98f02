# Which files each stage of scripts/test reads. A stage's result holds while these files are unchanged.
# A test that opens any other file of the repository fails: see tests/Keva.Tests/Repository.cs.

# Prints the mode, the hash and the path of each file in the checkout, whether or not it is committed. Fails without git.
list_checkout() {
  local scratch status
  [ -e .git ] && scratch=$(mktemp -d) || return
  git ls-files --cached --others --exclude-standard -z \
    | GIT_INDEX_FILE=$scratch/index git update-index --add --remove --info-only -z --stdin \
    && GIT_INDEX_FILE=$scratch/index git -c core.quotePath=false ls-files --stage
  status=$?
  rm -r "$scratch"
  return $status
}

# Arguments: the directories of projects. Prints these, and all projects and files that they include, directly or not.
compiled_with() {
  local open="$*" seen= project path
  while [ -n "$open" ]; do
    read -r project open <<<"$open"
    ! is_among "$project" "$seen" || continue
    seen+=" $project"
    echo "$project/"
    for path in $(sed -n '/ Include="\.\./ { s/.* Include="//; s/".*//; s/\*[^;]*//g; s/;/ /g; p; }' "$project"/*.csproj); do
      case $path in
        ../../*) path=${path#../../} ;;
        *) path=${project%/*}/${path#../} ;;
      esac
      if [[ $path == *.csproj ]]; then
        open+=" ${path%/*}"
      else
        echo "$path"
      fi
    done
  done
  printf '%s\n' Directory. src/Directory. src/BannedSymbols. global.json .editorconfig
}

# Argument: a trait. Prints the files with real nodes whose tests all lack that trait, each after a minus sign.
tests_without() {
  grep -rLF --include='*Tests.cs' "$1)]" tests/Keva.Cluster.Tests | sed 's/^/-/'
}

# Argument: a stage or a build. Prints the beginnings of the paths that it reads. A minus sign marks an exception.
paths_of() {
  case $1 in
    native-build | ordinary-build)
      compiled_with src/Keva.Cli
      printf '%s\n' scripts/publish scripts/lib/static-sqlite scripts/lib/new-warnings.awk
      return
      ;;
    conventions) echo '*' ;;
    classes)
      compiled_with tests/Keva.Tests
      printf '%s\n' src/ keva.toml docs/ -docs/development/{RELEASING,SIMULATOR,TESTING}.md -simulator/Keva.Simulator/Planted/
      ;;
    aspire) compiled_with tests/Keva.Aspire.Tests ;;
    orleans) compiled_with tests/Keva.Orleans.Tests ;;
    simulator) compiled_with tests/Keva.Simulator.Tests && echo src/ ;;
    kubernetes) paths_of native-build && compiled_with test-apps/Keva.Application && printf '%s\n' deploy/ docs/operations/KUBERNETES.md ;;
    planted) compiled_with simulator/Keva.Simulator && printf '%s\n' src/ scripts/simulate ;;
    seeds) compiled_with simulator/Keva.Simulator && printf '%s\n' scripts/simulate -simulator/Keva.Simulator/Planted/ ;;
    *)
      compiled_with tests/Keva.Cluster.Tests
      printf '%s\n' scripts/publish scripts/lib/static-sqlite scripts/lib/new-warnings.awk
      printf '%s\n' CHANGELOG.md src/ Keva.sln LICENSE keva.toml deploy/ docs/
      [ "$1" = long ] || echo -docs/development/
      ;;
  esac

  case $1 in
    nodes)
      printf '%s\n' README.md scripts/ .gitattributes .gitignore
      grep -rlE --include='*Tests.cs' '^\[Trait\(Tier.Name, Tier.(Release|Search|Systemd)\)\]' tests/Keva.Cluster.Tests | sed 's/^/-/'
      ;;
    long) printf '%s\n' samples/ site/ scripts/site README.md CONTRIBUTING.md && tests_without Tier.Release ;;
    timed) tests_without Tier.Timed ;;
    systemd) tests_without Tier.Systemd ;;
    ordinary) tests_without Builds.Both ;;
  esac
  printf '%s\n' scripts/test scripts/lib/
}

# Argument: a stage or a build. Reads the output of list_checkout, and keeps the files that the stage reads.
inputs_of() {
  PATHS=$(paths_of "$1") awk -F '\t' '
    BEGIN { count = split(ENVIRON["PATHS"], paths, "\n") }
    {
      isInput = 0
      for (i = 1; i <= count; i++) {
        if (index("-" $2, paths[i]) == 1) next
        isInput = isInput || paths[i] == "*" || index($2, paths[i]) == 1
      }
      if (isInput) print
    }'
}
