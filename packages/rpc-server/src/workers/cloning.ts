/** Sends structured values as attachments. Their byte arrays are separate attachments, so the server does not copy them. */
import { DefaultDeserializer, DefaultSerializer } from 'node:v8';
import type { Take } from './channel.ts';

class Writer extends DefaultSerializer {
  readonly arrays: Uint8Array[] = [];

  _writeHostObject(array: Uint8Array): void {
    this.arrays.push(array);
  }
}

export function attachmentsOf(value: unknown): readonly Uint8Array[] {
  const writer = new Writer();
  writer.writeHeader();
  writer.writeValue(value);
  return [writer.releaseBuffer(), ...writer.arrays];
}

export function valueOf(take: Take): unknown {
  const reader = Object.assign(new DefaultDeserializer(take()), { _readHostObject: take });
  reader.readHeader();
  return reader.readValue();
}
