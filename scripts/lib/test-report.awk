# The report at the end of a run. Reads the file "result" and the TRX files of each stage. Exits with 1 if the run has failed.
# Variables: maySkip, and the run's duration in seconds.

function attribute(name,    text) {
  text = $0
  sub(".* " name "=\"", "", text)
  sub(/".*/, "", text)
  return plain(text)
}

function plain(text) {
  gsub(/&lt;/, "<", text)
  gsub(/&gt;/, ">", text)
  gsub(/&quot;/, "\"", text)
  gsub(/&#xD;/, "", text)
  gsub(/&amp;/, "\\&", text)
  return text
}

function minutes(time) {
  return sprintf("%3d:%02d", time / 60, time % 60)
}

FILENAME ~ /result$/ {
  split($0, stage, "\t")
  stages = stages sprintf("%s  %s%s\n", minutes(stage[2]), stage[1], stage[3] == "ok" ? "" : ": FAILED")
  failedStages += stage[3] != "ok"
  next
}

FNR == 1 {
  trxFiles++
}

/<UnitTestResult / {
  name = attribute("testName")
  outcome = attribute("outcome")
  outcome = outcome == "Passed" ? "passed" : outcome == "NotExecuted" ? "skipped" : "failed"
  count[outcome]++
  if (outcome != "passed") {
    listed[outcome] = listed[outcome] toupper(outcome) " " name "\n"
  }

  split(attribute("duration"), clock, ":")
  time = clock[1] * 3600 + clock[2] * 60 + clock[3]
  if (time > duration[name]) {
    duration[name] = time
  }
}

# The reason for a skip, or the start of a failure's message. The full message is far above, among the logs of the test's nodes.
/<Message>/ && (outcome == "skipped" || outcome == "failed") {
  linesToShow = 10
  sub(/.*<Message>/, "")
}

linesToShow > 0 {
  linesToShow = /<\/Message>/ ? 0 : linesToShow - 1
  sub(/<\/Message>.*/, "")
  listed[outcome] = listed[outcome] "    " substr(plain($0), 1, 500) "\n"
}

/<\/UnitTestResult>/ {
  outcome = ""
}

END {
  print "\nThe slowest tests:"
  for (place = 1; place <= 10; place++) {
    slowest = ""
    for (name in duration) {
      if (slowest == "" || duration[name] > duration[slowest]) {
        slowest = name
      }
    }

    if (slowest != "") {
      print minutes(duration[slowest]) "  " substr(slowest, 1, 180)
      delete duration[slowest]
    }
  }

  printf "\nThe stages:\n%s%s  this run in all\n\n%s%s", stages, minutes(seconds), listed["skipped"], listed["failed"]

  # The simulator's own runs write no TRX file.
  noneRan = trxFiles > 0 && count["passed"] + count["failed"] == 0
  wrongSkips = !maySkip && count["skipped"] > 0
  if (noneRan) {
    print "No test was run."
  }

  if (wrongSkips) {
    print "A skipped test fails this run. docs/development/TESTING.md says what the tests need."
  }

  # A stage can fail although no test has: the build, the simulator's own runs, or a test process that has crashed.
  failed = count["failed"] > 0 ? count["failed"] : failedStages
  printf "%d passed, %d failed, %d skipped\n", count["passed"], failed, count["skipped"]
  exit failed > 0 || noneRan || wrongSkips
}
