#!/bin/sh
# Configures the system that is about to start. After a failure, pact-node-boot.service tries again.

if getargbool 1 rd.pact; then
  pact-configure-root "$NEWROOT" "${netroot-}" || warn 'pact-node: the initramfs has not configured this node'
fi
