export type { FeatureOptions, PeerFeatures } from '../features.ts';
export { peerNames } from '../names/peer-names.ts';
export { peerTarget } from '../names/peer-target.ts';
export { PeerCaller } from '../outbound/peer-caller.ts';
export { UPGRADE_STEP } from '../inbound/version-rule.ts';
