export { changeItem } from '../config/node-delta.ts';
export { sameDeclared } from '../config/resolve.ts';
export { addressIn, TemplateError, VARIABLES_FOLDER } from '../config/template.ts';
export type { ConfigVersion } from '../effect/version.ts';
export type { MomentLayer } from '../moment/layer.ts';
export type { LayeredConfig } from '../moment/layered-config.ts';
export type { Moment, Proposed } from '../moment/moment.ts';
export { INHERIT, inherits, isAttributes, mergeAttributes } from '../parse/interface.ts';
export { toEnd, type Steps } from '../steps.ts';
