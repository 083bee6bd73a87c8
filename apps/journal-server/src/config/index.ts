/** Reads and checks the configuration of a member. */
export {
  formatAddress,
  isWildcard,
  parseAddress,
  type Address,
} from '@pact-journal/rpc-server/internal/network';
export { authenticates } from '@pact-journal/journal-auth/internal/helpers';
export { isLoopback } from '@pact-journal/rpc-server/internal/network';
export { ConfigError, isConfigError } from './errors.ts';
export { addSettingFlags, configSources } from './flags.ts';
export { CONFIG_FILE_VARIABLE, loadConfig, type ConfigSources, type LoadedConfig } from './load.ts';
export { settingsReference } from './reference.ts';
export { formatMember, type ConfiguredMember } from './members.ts';
export { DEFAULT_PORTS, settingRows, type EffectiveSetting, type ServerConfig } from './settings.ts';
