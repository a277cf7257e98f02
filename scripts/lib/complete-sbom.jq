# Adds the .NET runtime and SQLite to the packages that CycloneDX has found: see write-sbom.

def runtime:
  split(" ") as [$name, $version]
  | (if $name | startswith("Microsoft.AspNetCore.") then "asp.net_core" else ".net" end) as $product
  | {
      type: "framework",
      name: $name,
      version: $version,
      licenses: [{ license: { id: "MIT" } }],
      purl: "pkg:nuget/\($name)@\($version)",
      cpe: "cpe:2.3:a:microsoft:\($product):\($version):*:*:*:*:*:*:*"
    };

def sqlite:
  {
    type: "library",
    name: "sqlite",
    version: $sqlite,
    licenses: [{ license: { id: "blessing" } }],
    purl: "pkg:generic/sqlite@\($sqlite)",
    cpe: "cpe:2.3:a:sqlite:sqlite:\($sqlite):*:*:*:*:*:*:*"
  };

([($runtimes | split("\n")[] | runtime), sqlite] | map({ "bom-ref": .purl, scope: "required" } + .)) as $added
| .metadata.component["bom-ref"] as $keva
| .serialNumber = $serial
| .metadata.timestamp = ($ENV.SOURCE_DATE_EPOCH | tonumber | todate)
| .components += $added
| (.dependencies[] | select(.ref == $keva) | .dependsOn) += ($added | map(.purl))
| .dependencies += ($added | map({ ref: .purl, dependsOn: [] }))
