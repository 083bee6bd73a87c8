/** Internal names that programs may have imported. The build marks them as deprecated. Add none. */
export { DEFAULT_ETC_MAX_BYTES } from './capture.ts';
