/** The build joins these entry points. Apart, they would split the package into twice as many files, which load slowly. */
export * from './commands.ts';
export * from './config.ts';
export * from './effect.ts';
export * from './history.ts';
export * from './names.ts';
export * from './rollouts.ts';
