/** The kernel command line of a node. It is a declared file, so it has scopes and a history, and can be a template. */
import { textIn } from './text.ts';

export const COMMAND_LINE_PATH = '/etc/pact/cmdline';

/** Linux takes only a few KiB. Splitting a file of 16 MiB into words would block a member for seconds. */
export const KERNEL_SETTING_BYTES_MAX = 64 * 1024;

/** iPXE would end the command at these words, or continue it in the next line. */
const SPECIAL_WORD = /^(?:\|\||&&|;|#.*|.*\\|.*\p{Cc}.*)$/u;

/** Returns the parameters in a file, without lines that are comments. */
export function wordsIn(content: Uint8Array): readonly string[] {
  const text = textIn(content).replaceAll(/^[ \t]*#.*$/gmu, '');
  return text.split(/\s+/u).filter((word) => word !== '');
}

/** Returns why a boot loader cannot pass on this command line, or undefined. */
export function problemOfCommandLine(content: Uint8Array): string | undefined {
  if (content.length > KERNEL_SETTING_BYTES_MAX)
    return `the kernel command line is larger than ${String(KERNEL_SETTING_BYTES_MAX)} bytes: shorten it`;
  const word = wordsIn(content).find((each) => SPECIAL_WORD.test(each));
  return (
    word &&
    `iPXE cannot pass ${JSON.stringify(word)} to the kernel: remove it, and put comments on separate lines`
  );
}
