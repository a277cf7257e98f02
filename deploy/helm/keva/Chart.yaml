apiVersion: v2
name: keva
description: A distributed key-value store for .NET, with TLS, tokens and backups
type: application
kubeVersion: ">=1.30.0-0"
# scripts/release replaces both with the version of the release.
version: 0.0.0
appVersion: latest
