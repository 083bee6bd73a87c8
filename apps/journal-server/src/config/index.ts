/** Reads and checks the configuration of a member. */
export {
  formatAddress,
  isWildcard,
  parseAddress,
  type Address,
} from '@pact-journal/rpc-server/internal/network';
export { authenticates } from '@pact-journal/journal-auth/internal/helpers';
export { isLoopback } from '@pact-journal/rpc-server/internal/network';
export { ConfigError, isConfigError, type ConfigErrorCode, type ConfigProblem } from './errors.ts';
export { addSettingFlags, configSources } from './flags.ts';
export { CONFIG_FILE_VARIABLE, loadConfig, type ConfigSources, type LoadedConfig } from './load.ts';
export { hasPeerTls } from './security.ts';
export { settingsReference } from './reference.ts';
export { formatMember, type ConfiguredMember } from './members.ts';
export {
  DEFAULT_PORTS,
  settingRows,
  VARIABLE_PREFIX,
  type EffectiveSetting,
  type ServerConfig,
  type SettingRow,
} from './settings.ts';
