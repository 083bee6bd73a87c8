/** `node scripts/s3-server.mjs [--port N]`: runs the tests' S3 server in the foreground and prints how to use it. */
import { runSource } from './lib/workspace.mjs';

runSource('tests/support/server/s3-main.ts');
