/** `pact-journal dev --demo` puts all its nodes into this group. The console then says that they are simulated. */
export const SIMULATED_GROUP = 'simulated-by-demo';
