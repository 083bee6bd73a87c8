/** The readers that `pact-node` shares. Not a public interface. */
export { fstabFields, unescapeOctal } from '../fstab.ts';
export { parseMountInfoLine } from '../host/mounts.ts';
export { ifReadable, listFolder, readText } from '../read.ts';
