import type { SegmentLog } from './segment-log.ts';
import { ColdStore } from './cold-store.ts';
import type { Sealing } from './cold-store.ts';
import { Column } from './column.ts';
import { Moments } from './moments.ts';
import { StoredList } from './stored-list.ts';
import type { ListStorage } from './stored-list.ts';

/**
 * The storage for everything that has one element per past event: logs of records, and columns of numbers. Both only
 * grow, and seal their full parts. The commands alone determine these parts, so all members have the same ones.
 */
export class Past implements ListStorage {
  readonly cold = new ColdStore();
  readonly moments = new Moments();
  /** In the order of their sections in a snapshot. */
  readonly all: Sealing[] = [];
  readonly blocks = this.column('lists');
  /** Differs for each command. Its value is not stored. */
  command = 0;

  column(name: string): Column {
    const column = new Column(this.cold, `index/${name}`);
    this.all.push(column);
    return column;
  }

  /** Adds an empty log. `name`: the first part of the keys of its sections. */
  log(name: string, log: SegmentLog): SegmentLog {
    log.keepIn(this.cold, name);
    this.all.push(log);
    return log;
  }

  list(): StoredList {
    return new StoredList(this);
  }
}
