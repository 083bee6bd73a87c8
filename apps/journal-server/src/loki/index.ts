export { LokiShipper } from './shipper.ts';
export type { LokiLag, LokiShipperOptions } from './shipper.ts';
export type { LokiObserver } from './sender.ts';
export { push } from './push.ts';
export { AUDIT_RECORDS } from './source.ts';
export { stepOf } from './change-fields.ts';
