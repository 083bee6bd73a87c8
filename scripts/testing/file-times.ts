/** The line that reports the cost of a test file. The summary reporter prints it, and CI collects it from all suites. */

/** The length of each list of the most expensive files. */
export const EXPENSIVE_FILES = 20;

export const fileTime = (file: string, cpuSeconds: number, wallSeconds: number): string =>
  `${cpuSeconds.toFixed(1).padStart(7)} s CPU ${wallSeconds.toFixed(1).padStart(7)} s wall  ${file}`;

export const isFileTime = (line: string): boolean => /^ *[\d.]+ s CPU +[\d.]+ s wall {2}/u.test(line);

export const cpuOfFile = (line: string): number => parseFloat(line);
