/** The tasks of the client port's workers. */
export { streamResponse } from '@pact-journal/boot-stream/internal/plans';
export {
  archiveResponse,
  bundleResponse,
  cloudInitResponse,
  userDataResponse,
} from '@pact-journal/fleet/internal/responses';
