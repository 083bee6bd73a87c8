#!/bin/bash
# The initramfs runs the pact-node of the root file system, so it needs no certificate, no settings and no curl.
# shellcheck shell=bash

# A machine without the authority of the members is not a node yet
check() {
  [[ -e $dracutsysrootdir/etc/pact/server-ca.pem ]] || return 255
}

depends() { echo network; }

installkernel() { hostonly='' instmods macvlan tpm_crb tpm_tis; }

install() {
  inst_multiple cat chroot ip mkdir mount rm sleep umount
  inst_script "$moddir/configure-root.sh" /sbin/pact-configure-root
  inst_hook cmdline 90 "$moddir/pact-need-network.sh"
  inst_hook pre-pivot 40 "$moddir/pact-node.sh"
}
