/** Builds the responses of boots. The server's workers load only this, which keeps them small. */
export {
  archiveResponse,
  bundleResponse,
  cloudInitResponse,
  userDataResponse,
} from '../delivery/responses.ts';
