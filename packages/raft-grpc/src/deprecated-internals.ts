/** Internal names that programs may have imported. The build marks them as deprecated. Add none. */
export type { FeatureOptions, PeerFeatures } from './features.ts';
export { PeerCaller } from './outbound/peer-caller.ts';
