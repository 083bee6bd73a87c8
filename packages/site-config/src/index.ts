export { isSiteConfigError, SiteConfigError, type SiteConfigErrorCode } from './errors.ts';
export type { SiteMembers } from './input/site-layout.ts';
export { readSiteFile, type SiteContent, type SiteFile, type SiteTable } from './site.ts';
