#!/bin/bash
# manifest.sh FILE: writes the Helm chart as a plain manifest, which takes the secret that the
# Compose file takes.
set -euo pipefail

objects=$(helm template kindred "$(dirname "$0")/../conf/helm/kindred" \
  --set auth.existingSecret=kindred,auth.passwordKey=,auth.configKey=kindred.toml)
cat > "$1" << END
# A cluster of three nodes. docs/operate/kubernetes.md says how to use it.
# \`make manifest\` writes this file from the chart in conf/helm/kindred.
$objects
END
