import { getCACertificates } from 'node:tls';

/** Node otherwise ignores the authorities that the site has added to this machine. */
export const systemAuthorities = (): string[] => [
  ...getCACertificates('default'),
  ...getCACertificates('system'),
];
