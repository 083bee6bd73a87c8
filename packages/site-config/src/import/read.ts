/** Reads the nodes of other systems. */
import { SiteConfigError } from '../errors.ts';
import { withUnixLines, type InputText } from '../input/input.ts';
import { parseYaml } from '../input/yaml.ts';
import { readAnsibleIni } from './ansible-ini.ts';
import { readAnsibleYaml } from './ansible.ts';
import { isTable, type Omissions, type Source } from './source.ts';
import { isWarewulf, readWarewulf } from './warewulf.ts';

/** Recognizes the format by the content. Errors name the file. */
export function readSource(given: InputText, omitted: Omissions): Source {
  const input = withUnixLines(given);
  if (input.text.trim() === '') throw new SiteConfigError('invalidInput', `${input.name}: is empty`);
  try {
    if (isIni(input.text)) return readAnsibleIni(input, omitted);
    const document = parseYaml(input, 'inventory');
    if (!isTable(document)) return readAnsibleIni(input, omitted);
    return isWarewulf(document) ? readWarewulf(document, omitted) : readAnsibleYaml(document, omitted);
  } catch (error) {
    if (!(error instanceof SiteConfigError) || error.message.startsWith(input.name)) throw error;
    throw new SiteConfigError(error.code, `${input.name}: ${error.message}`, { cause: error });
  }
}

/** Returns true if a line is a section such as `[gpu]` or `[gpu:vars]`. */
const isIni = (text: string): boolean => /^\[[^\]\s,]+\]\s*(?:#.*)?$/mu.test(text);
