# Compares the warnings of the native compiler with the reviewed ones. Reads the reviewed list, and then the build's log. Prints the new
# warnings, and exits with 1 if there are any. A warning is known by its code and its member, without the member's parameters.

FILENAME == ARGV[1] {
  reviewed[$0] = 1
  next
}

match($0, /warning IL[0-9]+: /) {
  warning = substr($0, RSTART + length("warning "))
  name = warning
  sub(/: /, " ", name)
  sub(/: .*/, "", name)
  sub(/\(.*/, "", name)
  if (!(name in reviewed) && !(name in printed)) {
    printed[name] = 1
    new++
    printf "%s\n    %s\n", name, warning
  }
}

END {
  if (new > 0) {
    print "The native compiler has new warnings. Remove their causes, or add them to " ARGV[1] " with the reason why they do no harm."
  }

  exit new > 0
}
