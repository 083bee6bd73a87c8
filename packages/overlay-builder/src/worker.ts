/** The entry file of the compression thread. {@link WorkerCompressor} starts it; do not import it. */
import { serveThread } from '@pact-journal/utilities/internal/threads';
import { compressContent, type CompressionFunctions } from './compress-content.ts';

serveThread<CompressionFunctions>({ compressContent }, ({ data }) => [data.buffer]);
