/** Names of the first release. */
import type { MemberIdentity } from './meta/metadata.ts';

/** @deprecated Use `MemberIdentity`. */
export type Identity = MemberIdentity;
