# The key of this node in its TPM 2.0. The TPM derives it from its endorsement seed, so nothing is stored.

has_tpm() { has tpm2_sign && { [ -n "${TPM2TOOLS_TCTI-}" ] || [ -e "$root/dev/tpmrm0" ]; }; }

# Without the resource manager of the kernel, each program leaves its objects in the TPM
run_tpm() {
  try "$@" || because "cannot use the TPM: $1 $reason" || return
  [ -z "${TPM2TOOLS_TCTI-}" ] || tpm2_flushcontext --transient-object
}

# Sets $tpm_key to the public key
open_tpm_key() {
  run_tpm tpm2_createprimary --hierarchy e --key-algorithm ecc256:ecdsa-sha256 --key-context "$work/tpm.context" \
    --attributes 'fixedtpm|fixedparent|sensitivedataorigin|userwithauth|noda|sign' &&
    run_tpm tpm2_readpublic --object-context "$work/tpm.context" --format der --output "$work/tpm.der" || return
  tpm_key=$(base64 -w 0 "$work/tpm.der")
}

# Sets $tpm_signature to the signature of the argument
sign_with_tpm() {
  printf %s "$1" >"$work/tpm.challenge"
  run_tpm tpm2_sign --key-context "$work/tpm.context" --hash-algorithm sha256 --format plain \
    --signature "$work/tpm.signature" "$work/tpm.challenge" || return
  tpm_signature=$(base64 -w 0 "$work/tpm.signature")
}
