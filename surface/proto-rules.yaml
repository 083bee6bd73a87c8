# The rules of `buf breaking` for the recorded images. Paths start below proto/.
version: v2
breaking:
  use:
    - FILE
    - PACKAGE
  # journal_admin.proto imports its former content publicly. The PACKAGE rules still find what is deleted.
  ignore_only:
    ENUM_NO_DELETE:
      - pact/journal_admin.proto
    MESSAGE_NO_DELETE:
      - pact/journal_admin.proto
    SERVICE_NO_DELETE:
      - pact/journal_admin.proto
