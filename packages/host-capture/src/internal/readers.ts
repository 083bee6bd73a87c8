/** The readers that `pact-node` shares. Not a public interface. */
export { fstabFields, unescapeOctal } from '../fstab.ts';
export { parseUnitFile } from '../image/unit-file.ts';
export { ifReadable, listFolder, readText } from '../read.ts';
export {
  changedFacts,
  FACT_NAMES,
  factsIn,
  formatFacts,
  isSameFact,
  parseFacts,
  type FactName,
  type HardwareFacts,
} from '../facts/facts.ts';
export { readFacts, readGpus } from '../facts/read-facts.ts';
export { GPU_QUERY, parseGpus } from '../host/gpus.ts';
