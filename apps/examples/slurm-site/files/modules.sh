# shellcheck shell=sh
# Adds the software on the NFS server to the module command.
export MODULEPATH="/opt/apps/modulefiles${MODULEPATH:+:$MODULEPATH}"
