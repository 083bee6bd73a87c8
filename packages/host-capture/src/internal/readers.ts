/** The readers that `pact-node` shares. Not a public interface. */
export { fstabFields, unescapeOctal } from '../fstab.ts';
export { parseUnitFile } from '../image/unit-file.ts';
export { ifReadable, listFolder, readText } from '../read.ts';
