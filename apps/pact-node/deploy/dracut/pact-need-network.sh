#!/bin/sh
# Starts the network, also if the root file system is on a disk.

if getargbool 1 rd.pact; then
  mkdir -p /etc/cmdline.d
  echo rd.neednet=1 >/etc/cmdline.d/95-pact-node.conf
fi
