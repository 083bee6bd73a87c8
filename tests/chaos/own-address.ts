/** Runs before each member. Its connections then come from its own loopback address, so a proxy can tell members apart. */
const { Socket } = process.getBuiltinModule('node:net');

const connect = Reflect.get(Socket.prototype, 'connect') as (...args: unknown[]) => unknown;
Reflect.set(Socket.prototype, 'connect', function (this: unknown, ...args: unknown[]): unknown {
  // `net.connect` passes its arguments as one array.
  const [options] = args.flat();
  if (typeof options === 'object' && options !== null && 'port' in options)
    Object.assign(options, { localAddress: process.env['CHAOS_HOST'] });
  return connect.apply(this, args);
});
