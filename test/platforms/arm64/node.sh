#!/bin/sh
# Runs the Node in ARM64_NODE on the processor of a Raspberry Pi 4.
export EMULATED_NODE="$0"
exec qemu-aarch64 -cpu cortex-a72 -L /usr/aarch64-linux-gnu "$ARM64_NODE" --require "${0%/*}/emulated.cjs" "$@"
