#!/bin/sh
# Starts Mandate's workers for this project.
set -eu

export TEMPORAL_ADDRESS="${TEMPORAL_ADDRESS:-localhost:7233}"

# A database belongs to one Temporal namespace, so this project must not share that of `mandate dev`.
export MANDATE_DATA="$PWD/data"
export MANDATE_CONFIG="$PWD/mandate.yaml"
export BANK_ACCOUNT="$PWD/bank.txt"

# Creates the tables and the search attributes, unless they exist.
mandate migrate

# The executor signs its record of each action with this key.
export MANDATE_DRAFT_KEYS_FILE="$MANDATE_DATA/draft-keys"
if [ ! -f "$MANDATE_DRAFT_KEYS_FILE" ]; then
  node --print '"first:" + crypto.randomBytes(32).toString("hex")' > "$MANDATE_DRAFT_KEYS_FILE"
fi

mandate worker
