// What `send` and `share --to` print about their machines. They print when a delivery has changed, and when a machine
// has been silent for long enough to name it.

import { Emitter } from '../../../runtime/emitter.ts';
import { Scope } from '../../../runtime/scope.ts';
import { shownName } from '../../../runtime/text/visible-text.ts';
import { firstAfter, THROTTLE_MS, Wakeup } from '../../../runtime/wakeup.ts';
import type { MachineStatus } from '../../../sharing/base/peer-control.ts';
import type { LocalPeer } from '../../../sharing/items/local-peer.ts';
import { everywhere, NotEverywhereError } from '../../../sharing/send/deliveries/delivery-wait.ts';
import { isRemembered } from '../../../sharing/send/deliveries/is-remembered.ts';
import { CommandError, EXIT_FAILED } from '../../command-error.ts';
import { printJson, watchedTerminal } from '../../terminal/output.ts';
import { formatBytes, formatSaving } from '../../terminal/table.ts';
import { tellFailure } from '../all-or-report.ts';
import type { SourcePeer } from '../source-peer.ts';
import type { TransferView } from '../view/transfer-view.ts';
import { DeliveredPath, type Retry } from './delivered-path.ts';
import { FORGET_HINT } from './delivery-lines.ts';
import {
  finalLines,
  keptLines,
  type MachineDownload,
  machineLines,
  machineRows,
  NO_ANSWER_YET,
  remarkLines,
  type SentContent,
  stateText,
} from './machine-lines.ts';
import { askedLine } from './offer-lines.ts';
import { silentLine } from './silent-machines.ts';

/** A likely cause of silence is told after this time. Earlier, a lost datagram could suggest a wrong one. */
const EXPLAINED_MS = 1_000;
/** A machine that has not answered after this time is named, although the wait continues. */
const MISSED_MS = 5_000;
/** From this time on, each machine that makes no progress is named with its reason. */
const STALLED_MS = 10_000;

/**
 * `wait`: the command ends with `everywhere`, whose final lines replace those for each machine and content.
 * `follow`: the machines are asked to follow. The table of followers takes the place of this one.
 */
type Purpose = 'offer' | 'wait' | 'follow';

interface Sent {
  readonly path: DeliveredPath;
  readonly sinceMs: number;
  /** The last reported state of each machine, as text. */
  readonly told: Map<string, string>;
}

/** Tells the user how far the machines are with the contents of one command. */
export class SendToMachines {
  /** Emits when a further try of a path has begun, or has failed to. */
  readonly retried = new Emitter();
  readonly #peer: LocalPeer;
  readonly #view: TransferView;
  readonly #json: boolean;
  readonly #purpose: Purpose;
  /** By the sha1 of the first try. */
  readonly #sent = new Map<string, Sent>();
  /** The machines that were named as missing, by `missOf`. */
  readonly #missed = new Set<string>();
  /** The obstacles that were named, by machine and kind. */
  readonly #explained = new Set<string>();
  /** The ids of the machines that were named because their key differs. */
  readonly #leftOut = new Set<string>();
  /** Emits when the machines of any path may have changed. */
  readonly #changes = new Emitter();
  readonly #scope = Scope.root();
  readonly #wakeup = new Wakeup(this.#scope, () => this.#report());
  /** True if a mistake has ended the wait before anything was sent. Its error needs no further lines. */
  #isMistake = false;

  constructor(peer: LocalPeer, view: TransferView, json: boolean, purpose: Purpose = 'wait') {
    this.#peer = peer;
    this.#view = view;
    this.#json = json;
    this.#purpose = purpose;
    peer.deliveries.prepare();
    this.#scope.defer(peer.deliveries.changes.on(() => this.#changes.emit()));
    this.retried.on(() => this.#changes.emit());
    this.#changes.on(() => this.#wakeup.notify());
    if (purpose === 'wait') process.on('exit', failAtExit);
    if (purpose === 'follow') return;
    view.addLines((rows) =>
      this.#sent.size === 0 || this.#scope.isClosed ? [] : machineLines(machineRows(this.#downloads()), rows),
    );
  }

  /**
   * Runs the hashing of a command. If `everywhere` would fail because all targets are mistyped, it ends the hashing
   * early, through the signal of the source that it passes on.
   * @throws {CommandError} NOT_EVERYWHERE
   */
  async unlessMistyped<Source extends Pick<SourcePeer, 'to' | 'signal'>, Result>(
    source: Source,
    hash: (source: Source) => Promise<Result>,
  ): Promise<Result> {
    if (this.#purpose !== 'wait') return await hash(source);
    const scope = this.#scope.child();
    const stop = new AbortController();
    let mistyped: MachineStatus[] = [];
    scope.spawn(async () => {
      mistyped = await this.#peer.deliveries.mistyped(source.to, scope);
      if (mistyped.length > 0) stop.abort();
    });
    const signal = AbortSignal.any([source.signal, stop.signal]);
    const result = await hash({ ...source, signal }).finally(() => void scope.close());
    if (mistyped.length === 0 || source.signal.aborted) return result;
    this.#isMistake = true;
    throw mistaken(new NotEverywhereError(mistyped, mistyped.length), this.#missed);
  }

  /** Shows the machines of a content that is offered already, and lets `everywhere` wait for them. */
  follow(content: SentContent, retry?: Retry): void {
    const path = new DeliveredPath(this.#peer, content, retry);
    this.#sent.set(content.sha1, { path, sinceMs: this.#scope.clock.now(), told: new Map() });
    this.#view.watch(content.sha1, () => !path.isRetrying);
    this.#wakeup.at(this.#scope.clock.now() + THROTTLE_MS);
  }

  /** Returns whether another try follows the failure of a content. */
  isRetrying(sha1: string): boolean {
    return this.#paths.some((path) => path.content.sha1 === sha1 && path.isRetrying);
  }

  /**
   * Resolves when every machine has all contents. The caller reports the files that these could not include.
   * @throws {CommandError} NOT_EVERYWHERE if the others are complete and some machine declined, stopped, is silent or
   * could not create something; TIMED_OUT; INTERRUPTED as soon as `signalled` resolves
   */
  async everywhere(signalled: Promise<unknown>, timeoutMs: number | undefined): Promise<void> {
    const { deliveries } = this.#peer;
    const status = async () => ({
      machines: this.#downloads(),
      isSearchComplete: this.#paths.every(({ content }) => deliveries.status(content.sha1).isSearchComplete),
    });
    const waited = everywhere({ status, changes: this.#changes }, { timeoutMs }, this.#scope);
    try {
      await Promise.race([waited, signalled.then(() => Promise.reject(interrupted()))]);
      process.off('exit', failAtExit);
    } catch (error) {
      if (!(error instanceof NotEverywhereError) || error.total === 0) throw error;
      if (error.missing.every(lacksOnlyFiles)) return;
      this.#isMistake = error.missing.length === error.total && error.missing.every(({ mistake }) => mistake);
      throw this.#isMistake ? mistaken(error, this.#missed) : withLines(error);
    } finally {
      this.close();
    }
  }

  /** Prints the final table. Can be called twice. */
  close(): void {
    if (this.#scope.isClosed) return;
    void this.#scope.close();
    this.#report();
    const rows = machineRows(this.#downloads());
    if (rows.length === 0 || this.#purpose === 'follow' || (this.#isMistake && !this.#json)) return;
    const complete = rows.filter(({ state }) => state === 'done').length;
    const lines = watchedTerminal() ? ['', ...machineLines(rows)] : finalLines(rows);
    const { uploaded, saved } = this.#uploads();
    const event = { event: 'machines', machines: rows.length, complete, saved: saved || undefined };
    const saving = formatSaving(uploaded, saved);
    if (saving) this.#view.hint(`Sent ${formatBytes(uploaded)}; ${saving}.`);
    this.#view.say([...lines, ...keptLines(rows)], event);
    if (this.#purpose === 'wait') for (const download of this.#downloads()) this.#tellRemarks(download);
    for (const advice of new Set(this.#downloads().flatMap((each) => this.#adviceOn(each)))) this.#view.warn(advice);
  }

  /** Returns the bytes that this machine has sent of its contents, and how many of them compression has saved. */
  #uploads(): { uploaded: number; saved: number } {
    let uploaded = 0;
    let saved = 0;
    const sha1s = new Set(this.#paths.map(({ content }) => content.sha1));
    for (const content of this.#peer.contents.filter(({ sha1 }) => sha1s.has(sha1))) {
      uploaded += content.uploaded;
      saved += content.uploadSaved ?? 0;
    }
    return { uploaded, saved };
  }

  /** Returns every machine with every content. */
  #downloads(): MachineDownload[] {
    return this.#paths.flatMap(({ content, machines }) => machines.map((each) => ({ ...each, content })));
  }

  get #paths(): DeliveredPath[] {
    return Array.from(this.#sent.values(), ({ path }) => path);
  }

  #retry(path: DeliveredPath): void {
    // The peer's end stops the hashing.
    void path
      .retry()
      .catch((error) => this.#scope.isClosed || tellFailure(error, this.#view))
      .then(() => this.#retried(path));
  }

  #retried(path: DeliveredPath): void {
    this.#view.watch(path.content.sha1, () => !path.isRetrying);
    this.retried.emit();
  }

  /** Reports each change of state. Programs also get the progress. */
  #report(): void {
    for (const sent of this.#sent.values()) {
      const { path } = sent;
      if (path.needsRetry && !this.#scope.isClosed) this.#retry(path);
      const waitedMs = this.#scope.clock.now() - sent.sinceMs;
      this.#wakeup.at(sent.sinceMs + firstAfter(waitedMs, [EXPLAINED_MS, MISSED_MS, STALLED_MS]) + 1);
      const isLate = waitedMs >= MISSED_MS;
      for (const machine of path.machines) {
        if (isRemembered(machine) && !isLate && !this.#scope.isClosed) continue;
        const summary = this.#json ? JSON.stringify(machine) : `${machine.state} ${machine.reason} ${machine.code}`;
        if (sent.told.get(machine.id) !== summary) this.#tell(path.content, machine);
        sent.told.set(machine.id, summary);
        if (isLate || (waitedMs >= EXPLAINED_MS && machine.reason !== null)) this.#tellIfMissed(machine);
      }
      if (waitedMs >= STALLED_MS && !this.#scope.isClosed) this.#explainWait(path);
      if (isLate || this.#scope.isClosed) this.#tellLeftOut(path.content);
    }
  }

  /** Says what the command is waiting for, unless a table or another line does. */
  #explainWait({ content, machines }: DeliveredPath): void {
    if (this.#hasTable) return;
    const warnOnce = (key: string, line: string) => {
      if (!this.#explained.has(key)) this.#view.warn(line);
      this.#explained.add(key);
    };

    if (machines.length === 0) warnOnce('nobody', NO_ANSWER_YET);
    for (const machine of machines) {
      const { id, name, state, stall } = machine;
      const isStopped = state === 'paused' && this.#purpose === 'wait';
      const isNamed = state === 'silent' && this.#missed.has(missOf(machine));
      if (isNamed || (!stall && !isStopped)) continue;
      const line = `${shownName(name)}: ${content.name}: ${stateText(machine, content.size)}`;
      warnOnce(`${id} ${stall?.code ?? state}`, line);
    }
  }

  get #hasTable(): boolean {
    return this.#view.isDrawing && this.#purpose !== 'follow';
  }

  /** True if neither a table nor the final lines are about to show the state of a machine. */
  get #isWorthAWarning(): boolean {
    return !this.#hasTable && !this.#scope.isClosed;
  }

  /** Each path begins its own wait, so a path that was hashed later shows a target's mistake later. */
  get #areAllMistaken(): boolean {
    const downloads = this.#downloads();
    const mistaken = new Set(downloads.filter(({ mistake }) => mistake).map(({ id }) => id));
    return downloads.every(({ id }) => mistaken.has(id));
  }

  #tellRemarks(download: MachineDownload): void {
    for (const line of remarkLines(download)) this.#view.warn(line);
  }

  /** Names the option that would have avoided a surprise. */
  #adviceOn({ content, isBeside, edits }: MachineDownload): string[] {
    if (this.#peer.deliveries.summary(content.sha1)?.mode !== 'plain') return [];
    if (edits?.setAside) return ['to leave edits in the files that you have not changed, add --keep-edits'];
    return isBeside
      ? ['to replace your earlier delivery instead, add --update; --keep-edits does so only from the same path']
      : [];
  }

  #tellLeftOut({ sha1 }: SentContent): void {
    const machines = this.#peer.deliveries.leftOut(sha1).filter(({ id }) => !this.#leftOut.has(id));
    if (machines.length === 0) return;
    for (const { id, name, host } of machines) {
      this.#leftOut.add(id);
      if (this.#json) printJson({ event: 'left-out', machine: id, name, host });
    }
    const names = machines.map(({ name, host }) => `${shownName(name)} (${host})`).join(', ');
    this.#view.warn(`left out, because sender and recipient must have the same key, or none: ${names}`);
  }

  #tell({ sha1, name, size }: SentContent, machine: MachineStatus): void {
    const { state, host, bytesDone, bytesPerSecond, reason, mistake, code, replaced, savedAs, isBeside, edits } =
      machine;
    if (this.#purpose === 'offer') this.#tellRemarks({ ...machine, content: { sha1, name, size } });
    const called = shownName(machine.name);
    const about = { event: 'machine', machine: machine.id, sha1, name: machine.name, host: host ?? undefined };
    const json = { ...about, state, bytes: bytesDone, size, bytesPerSecond, reason: reason ?? undefined, code };
    const { stall, replacedSource, needsUpgrade, isAmbiguous, lacks } = machine;
    const arrival = { replaced, replacedSource, savedAs, isBeside, edits, lacks };
    if (this.#json) printJson({ ...json, mistake, isAmbiguous, needsUpgrade, ...arrival, stall });
    // With a reason, it is the sender who is being asked.
    else if (state === 'asked' && reason === null) this.#view.hint(askedLine(machine.name, name, code));
    else if (this.#purpose === 'wait' && !(needsUpgrade && this.#isWorthAWarning)) return;
    else if (state === 'done') this.#view.hint(`${called} ${this.#purpose === 'follow' ? 'follows' : 'has'} ${name}`);
    else if (state === 'incomplete') this.#view.warn(`${called} has only part of ${name}: ${stateText(machine, size)}`);
    else if (state === 'paused' || state === 'declined') {
      this.#view.warn(
        `${called} does not ${this.#purpose === 'follow' ? 'follow' : 'have'} ${name}: ${stateText(machine, size)}`,
      );
    }
  }

  /** A terminal shows this in its table. */
  #tellIfMissed(machine: MachineStatus): void {
    const { state, reason, mistake } = machine;
    // The wait ends with this mistake, unless other machines keep it going.
    if (mistake && this.#purpose === 'wait' && this.#areAllMistaken) return;
    const isUnexplained = reason === null && this.#purpose !== 'follow';
    if (state !== 'silent' || isUnexplained || this.#missed.has(missOf(machine)) || this.#hasTable) return;
    this.#missed.add(missOf(machine));
    this.#view.warn(silentLine(machine));
  }
}

/** The process also ends when the reader of its output leaves, which is no success here. */
function failAtExit(): void {
  process.exitCode ||= EXIT_FAILED;
}

/** The error of a command that a signal ends while it should wait for machines. */
export function interrupted(): CommandError {
  return new CommandError(
    'INTERRUPTED',
    'stopped before every machine was known to have everything; send again to resume',
  );
}

/** A late answer can show that the silence of a machine is the user's mistake. It is reported even after a warning. */
function missOf({ id, mistake }: MachineStatus): string {
  return `${id} ${mistake}`;
}

/** @param told the machines that a warning has named already, by `missOf` */
function mistaken({ missing, code }: NotEverywhereError, told: ReadonlySet<string>): CommandError {
  const lines = [...new Set(missing.map(silentLine))];
  const isTold = missing.every((each) => told.has(missOf(each)));
  return Object.assign(new CommandError(code, lines.join('; ')), { lines: isTold ? ['nothing was sent'] : lines });
}

function lacksOnlyFiles({ state, lacks = [] }: MachineStatus): boolean {
  return state === 'incomplete' && lacks.every(({ what }) => what === 'file');
}

/** Returns an error with one line for each download that is not complete. */
function withLines({ missing, total, code }: NotEverywhereError<MachineDownload>): CommandError {
  const message = `${missing.length} of ${total} downloads are not complete:`;
  const lines = missing.map(
    (each) => `${shownName(each.name)}: ${each.content.name}: ${stateText(each, each.content.size)}`,
  );
  const hint = missing.some(isRemembered)
    ? ['With --background, a machine that is off gets it when it returns.', FORGET_HINT]
    : [];
  const again = missing.some(({ state }) => state === 'paused') ? ['Once that is solved, run this command again.'] : [];
  const unstored = missing.some((each) => each.state === 'incomplete' && !lacksOnlyFiles(each))
    ? ['To retry the links, add --update. To leave out what a machine cannot store, add --exclude PATTERN.']
    : [];
  return Object.assign(new CommandError(code, message), { lines: [message, ...lines, ...again, ...unstored, ...hint] });
}
