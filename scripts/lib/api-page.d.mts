export function indexPage(directories: readonly string[]): string;
export function apiPage(directory: string): string;
