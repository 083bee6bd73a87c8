version: v2
modules:
  - path: proto
lint:
  use:
    - STANDARD
    - COMMENTS
  # The fielded contract (proto/pact) predates these rules: package names without a version, one folder for all
  # packages, message names shared between calls. raft/v1 is ours and follows every rule.
  ignore_only:
    PACKAGE_VERSION_SUFFIX:
      - proto/pact
    PACKAGE_DIRECTORY_MATCH:
      - proto/pact
    PACKAGE_SAME_DIRECTORY:
      - proto/pact
    DIRECTORY_SAME_PACKAGE:
      - proto/pact
    RPC_REQUEST_STANDARD_NAME:
      - proto/pact/stream.proto
      - proto/pact/policy.proto
    RPC_RESPONSE_STANDARD_NAME:
      - proto/pact/journal.proto
      - proto/pact/stream.proto
      - proto/pact/policy.proto
    RPC_REQUEST_RESPONSE_UNIQUE:
      - proto/pact/journal.proto
