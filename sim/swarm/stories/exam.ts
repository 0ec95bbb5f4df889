import type { DeliverySummary, MachineStatus } from '../../../src/sharing/base/peer-control.ts';
import { isOffered } from '../../../src/sharing/send/testing/offer-steps.ts';
import type { Program } from '../scenario/program.ts';
import type { Lab, MachineOptions } from './lab.ts';

export const EXAM = '/home/exam';
/** The sender notices a new machine several times within this time. */
export const NOTICED_MS = 30_000;
export const DAY_MS = 24 * 3_600_000;

/** A teacher with a file to deliver, and pupils with the label `room`. */
export class Exam {
  readonly teacher: Program;
  readonly #lab: Lab;
  readonly #options: MachineOptions;

  /** @param options for all machines */
  static async open(lab: Lab, options: MachineOptions = {}): Promise<Exam> {
    const exam = new Exam(lab, options);
    await exam.teacher.start();
    return exam;
  }

  private constructor(lab: Lab, options: MachineOptions) {
    this.#lab = lab;
    this.#options = options;
    this.teacher = lab.install('teacher', options);
    lab.write(this.teacher, EXAM, '6 x 7?');
  }

  get summary(): DeliverySummary {
    return this.teacher.contents[0].delivery!;
  }

  /** Starts the peer of a new machine. */
  pupil(name: string, labels = ['room']): Promise<Program> {
    return this.#lab.add(name, { ...this.#options, labels });
  }

  /** Returns machines that the teacher has seen, and that are off now. */
  async known(...names: string[]): Promise<Program[]> {
    const pupils = await Promise.all(names.map((name) => this.pupil(name)));
    await this.teacher.call((peer) => peer.machines());
    await this.#lab.stop(...pupils);
    return pupils;
  }

  /** @returns the sha1 */
  send(to: string, path = EXAM): Promise<string> {
    return this.teacher.call(async (peer) => (await peer.send(path, to.split(','))).sha1);
  }

  async share(to: string): Promise<void> {
    await this.teacher.call(async (peer) => peer.offer((await peer.share(EXAM)).sha1, to.split(',')));
  }

  /** Stops the teacher's peer, and starts it again after this time. */
  async restart(offMs = 0): Promise<void> {
    await this.teacher.stop();
    await this.#lab.sleep(offMs);
    await this.teacher.start();
  }

  async reaches(state: DeliverySummary['state'], done?: number): Promise<void> {
    await this.#lab.until(`the state ${state}`, () => {
      const { summary } = this;
      return summary.state === state && summary.done === (done ?? summary.done);
    });
  }

  /** Waits until the teacher's table shows a machine in this state. */
  async shows({ machine }: Program, state: MachineStatus['state']): Promise<void> {
    const machines = () => this.teacher.peek((peer) => peer.deliveries.status(peer.contents[0].sha1).machines)!;
    await this.#lab.until(`${machine.name} is ${state}`, () =>
      machines().some((each) => each.name === machine.name && each.state === state && isOffered(each)),
    );
  }

  /** Accepts the first offer, once there is one. */
  async accept(pupil: Program): Promise<void> {
    const { sha1, id } = await this.#lab.until('an offer', () => offersOf(pupil)[0]);
    await pupil.call((_, service) => service.acceptOffer(sha1, undefined, id));
  }

  /** Waits long enough, and returns whether the machine has heard of nothing. */
  async leavesOut(pupil: Program): Promise<boolean> {
    await this.#lab.sleep(NOTICED_MS);
    return pupil.contents.length + offersOf(pupil).length === 0;
  }
}

export function offersOf(pupil: Program) {
  return pupil.peek((_, service) => service.offers) ?? [];
}
