/**
 * Keeps a member from founding a cluster next to an earlier one. The member can still join its cluster if that one calls.
 *
 * The veto holds from the start until a check finds no obstacle. The veto binds all founders, because only some of them
 * may have the evidence.
 */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { MemberChannel } from '@pact-journal/journal-auth/internal/tls';
import type { RaftNode } from '@pact-journal/raft-core';
import { reasonOf } from '@pact-journal/utilities/internal/system';
import { pause } from '@pact-journal/utilities/internal/timing';
import type { ServerConfig } from '../../../config/index.ts';
import { ServerError } from '../../lifecycle/errors.ts';
import type { Logger } from '../../lifecycle/log.ts';
import { findEarlierJournal } from './earlier-journal.ts';
import { findFormerLeader, FORMER_MEMBERS_FILE } from './former-members.ts';
import type { Obstacle } from './obstacle.ts';

const RETRY_MS = 1_000;
/** A running cluster calls its members within this many election timeouts. */
const CALL_ELECTIONS = 3;

type Node = Pick<RaftNode<unknown>, 'on' | 'status'>;

export interface FoundingVetoOptions {
  readonly config: ServerConfig;
  readonly channel: () => MemberChannel;
  readonly log: Logger;
  /** Aborts when the server stops. */
  readonly signal: AbortSignal;
}

export class FoundingVeto {
  /** The result of the last check, while this member waits to found a cluster. */
  obstacle: Obstacle | undefined;
  readonly #options: FoundingVetoOptions;
  #isClear = false;
  /** Resolves at the end of the running check, or of the last one. */
  #checked = Promise.resolve();
  #onCheck = (): void => undefined;

  constructor(options: FoundingVetoOptions) {
    this.#options = options;
  }

  readonly vetoes = (): boolean => !this.#isClear;

  afterEachCheck(listener: () => void): void {
    this.#onCheck = listener;
  }

  /** Repeats the check in the background until it passes, or until the node has a cluster. */
  watch(node: Node): void {
    void this.#checkUntilClear(node);
    let hasCluster = false;
    const forgetOnce = (): void => {
      if (hasCluster || node.status().groupId === '') return;
      hasCluster = true;
      void this.#forget();
    };
    node.on('participationChange', forgetOnce);
    node.on('leaderChange', forgetOnce);
    forgetOnce();
  }

  /**
   * For an only founder: resolves when it has founded its cluster, or has found out that the cluster exists. A restored
   * one waits only for the check, because the server recognizes a restore by the missing cluster. Rejects with `refused`
   * or `notReady` if there is an obstacle.
   */
  async settled(node: Node): Promise<void> {
    const { config, signal } = this.#options;
    if (isRestored(node)) {
      await this.#checked;
      if (this.obstacle !== undefined) throw errorOf(this.obstacle);
      return;
    }
    const patientUntilMs = performance.now() + CALL_ELECTIONS * config.raft.electionTimeout;
    while (isFounding(node)) {
      const { obstacle } = this;
      if (obstacle !== undefined && performance.now() > patientUntilMs) throw errorOf(obstacle);
      await pause(config.raft.heartbeatInterval, signal);
      signal.throwIfAborted();
    }
    const { fatal } = node.status();
    if (fatal !== undefined) throw fatal;
  }

  async #checkUntilClear(node: Node): Promise<void> {
    const { signal } = this.#options;
    while (isFounding(node) && !this.#isClear && !signal.aborted) {
      this.#checked = this.#check(node);
      await this.#checked;
      if (!this.#isClear) await pause(RETRY_MS, signal);
    }
  }

  async #check(node: Node): Promise<void> {
    const { config, channel } = this.#options;
    try {
      this.obstacle = await (isRestored(node)
        ? findFormerLeader(config, channel)
        : findEarlierJournal(config));
    } catch (error) {
      const message = `cannot check for an earlier cluster, so no new one is started: ${reasonOf(error)}`;
      this.obstacle = { kind: 'unchecked', message };
    }
    this.#isClear = this.obstacle === undefined;
    this.#onCheck();
  }

  /** Deletes the file that was meant for this start only. */
  async #forget(): Promise<void> {
    const { config, log } = this.#options;
    await rm(join(config.node.dataDir, FORMER_MEMBERS_FILE), { force: true }).catch((error: unknown) => {
      log.warn(`cannot delete ${FORMER_MEMBERS_FILE} in the data directory: ${reasonOf(error)}`);
    });
  }
}

function errorOf({ kind, message }: Obstacle): ServerError {
  return new ServerError(kind === 'unchecked' ? 'notReady' : 'refused', message);
}

function isRestored(node: Node): boolean {
  return isFounding(node) && node.status().lastIndex > 0;
}

function isFounding(node: Node): boolean {
  const { lifecycle, participation } = node.status();
  return lifecycle === 'running' && participation.waiting === 'bootstrapping';
}
