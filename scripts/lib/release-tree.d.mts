export function writeTree(tree: string): void;
export function packagedNode(): string;
export function writeNode(target: string, license: string): void;
