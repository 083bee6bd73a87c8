/** In a worker: builds the responses that the server has planned. */
import type { BuiltResponse, Ending, TaskPlan, Task } from '../calls/task.ts';
import { FairQueue } from '../fair-queue.ts';
import type { ServedStream } from './served-stream.ts';

export type TaskProgram = Readonly<
  Record<string, (plan: TaskPlan) => BuiltResponse | Promise<BuiltResponse>>
>;

export class Tasks {
  readonly #program: TaskProgram;
  /** Connections take turns, so one with many expensive calls does not hold up the others. */
  readonly #queue = new FairQueue({ sliceMs: 20, maxUnderWayPerCaller: 4 });

  constructor(program: TaskProgram) {
    this.#program = program;
  }

  run(connection: unknown, stream: ServedStream, { name, plan }: Task, ending: Ending): void {
    this.#queue.run(connection, async () => {
      try {
        const build = this.#program[name];
        if (build === undefined) throw new Error(`the program of the workers does not export ${name}`);
        if (!stream.isOver) stream.answer(await build(plan), ending);
      } catch (error) {
        stream.fail(error);
      }
    });
  }
}
