import { packageConfig } from '../../vitest.base.ts';

export default packageConfig(import.meta.dirname);
