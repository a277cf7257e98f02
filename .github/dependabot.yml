version: 2
updates:
  - package-ecosystem: nuget
    directory: /
    schedule: { interval: monthly }
    groups:
      # Akka.NET's packages must have matching versions.
      akka: { patterns: ["Akka*"] }
      others: { patterns: ["*"], update-types: [minor, patch] }
    ignore:
      # A node cannot run on Akka.NET 1.6.
      - { dependency-name: "Akka*", update-types: ["version-update:semver-major", "version-update:semver-minor"] }
      # SignalR's MessagePack protocol fails with version 4, in an application that embeds a node.
      - { dependency-name: "MessagePack", update-types: ["version-update:semver-major"] }
  - package-ecosystem: npm
    directory: /scripts/lib/lint
    schedule: { interval: monthly }
    groups:
      linters: { patterns: ["*"] }
  - package-ecosystem: github-actions
    directory: /
    schedule: { interval: monthly }
    groups:
      actions: { patterns: ["*"] }
