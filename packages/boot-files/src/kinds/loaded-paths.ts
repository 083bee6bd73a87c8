const inSystemd = (rest: string): RegExp => new RegExp(`^/(?:etc|run|(?:usr/(?:local/)?)?lib)/${rest}`, 'u');

/** The files that take effect only when a program has read them. */
export const LOADED_PATHS = {
  tmpfiles: inSystemd(String.raw`tmpfiles\.d/[^/]*\.conf$`),
  modules: inSystemd(String.raw`modules-load\.d/[^/]*\.conf$|^/etc/modules$`),
  udev: inSystemd(String.raw`udev/rules\.d(?:/|$)`),
  libraries: /^\/etc\/ld\.so\.conf(?:$|\.d(?:\/|$))/u,
  debianAuthorities: /^\/usr\/local\/share\/ca-certificates(?:\/|$)|^\/etc\/ca-certificates\.conf$/u,
  rpmAuthorities: /^\/(?:etc\/pki\/ca-trust\/|usr\/share\/pki\/ca-trust-)source\//u,
} as const;
