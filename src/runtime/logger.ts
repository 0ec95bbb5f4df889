import { writeSync } from 'node:fs';
import { hostname } from 'node:os';
import { localTime } from './text/local-time.ts';
import { escapeJson, visibleText } from './text/visible-text.ts';

/** The levels and their numbers in JSON, which are those of pino, so that its tools can read the log. */
const LEVELS = { trace: 10, debug: 20, info: 30, warn: 40, error: 50, fatal: 60, silent: 1_000 };
export type LogLevel = keyof typeof LEVELS;

const STDERR = 2;

/** How a process logs. Plain data, so that every thread can get it as worker data. */
export interface LogSettings {
  /** Less important messages are left out. */
  readonly level: LogLevel;
  /** `text` for people; `json` for programs, one object per line. */
  readonly format: 'text' | 'json';
  /** The file descriptor to write to; stderr by default. */
  readonly fd?: number;
  /** The number of the current level, if it may change while the process runs. All threads share it. */
  readonly current?: Int32Array<SharedArrayBuffer>;
}

export const SILENT: LogSettings = { level: 'silent', format: 'json' };

/** Returns settings whose level can change while the process runs. */
export function changeable(settings: LogSettings): LogSettings {
  const current = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  current[0] = LEVELS[settings.level];
  return { ...settings, current };
}

/** Changes the level in all threads that have these settings, which must come from `changeable`. */
export function changeLevel({ current }: LogSettings, level: LogLevel): void {
  Atomics.store(current!, 0, LEVELS[level]);
}

/**
 * The log of one component. Create one in each thread and pass it on. Messages are written before the call returns, so none is missing
 * after a crash. `info` tells the life of an instance, `debug` each decision; nothing logs per request.
 *
 * @example
 *   const logger = new Logger(settings, 'disk');
 *   logger.warn({ ms: 350 }, 'a write took 350 ms');
 */
export class Logger {
  readonly settings: LogSettings;
  readonly #fields: object;

  /** @param scope the component, such as `disk` */
  constructor(settings: LogSettings, scope?: string, fields: object = {}) {
    this.settings = settings;
    this.#fields = scope === undefined ? fields : { ...fields, scope };
  }

  get level(): LogLevel {
    return this.settings.level;
  }

  /** Returns the logger of another component in this thread. */
  scoped(scope: string): Logger {
    return new Logger(this.settings, scope, this.#fields);
  }

  /** Returns a logger that adds these fields to each message. Fastify calls it. */
  child(fields: object): Logger {
    return new Logger(this.settings, undefined, { ...this.#fields, ...fields });
  }

  /** Returns true if messages of this level are written. Ask first if it takes work to compose a message. */
  writes(level: LogLevel): boolean {
    const { current, level: first } = this.settings;
    return LEVELS[level] >= (current?.[0] ?? LEVELS[first]);
  }

  trace(message: Message, text?: string): void {
    this.#log('trace', message, text);
  }
  debug(message: Message, text?: string): void {
    this.#log('debug', message, text);
  }
  info(message: Message, text?: string): void {
    this.#log('info', message, text);
  }
  warn(message: Message, text?: string): void {
    this.#log('warn', message, text);
  }
  error(message: Message, text?: string): void {
    this.#log('error', message, text);
  }
  fatal(message: Message, text?: string): void {
    this.#log('fatal', message, text);
  }
  silent(): void {}

  /** Answers what the operator just asked for, such as a reload. It is written at every level but `silent`. */
  answer(text: string): void {
    if (this.writes('fatal')) this.#write('info', {}, text);
  }

  #log(level: LogLevel, message: Message, text = ''): void {
    if (!this.writes(level)) return;
    if (typeof message === 'string') this.#write(level, {}, message);
    else this.#write(level, message instanceof Error ? { err: message } : message, text);
  }

  #write(level: LogLevel, fields: object, msg: string): void {
    const line = { level: LEVELS[level], time: Date.now(), ...this.#fields, ...fields, msg };
    const { format, fd = STDERR } = this.settings;
    write(fd, format === 'text' ? textLine(line) : jsonLine(line));
  }
}

/** A text, or fields for programs that a text follows. An error becomes the field `err`. */
type Message = string | object;

interface Line {
  readonly level: number;
  /** Unix time in milliseconds. */
  readonly time: number;
  readonly scope?: string;
  readonly msg: string;
  readonly err?: { readonly message: string };
}

/** Returns a line of a log in JSON as text for people; other lines unchanged. */
export function readableLogLine(line: string): string {
  if (!line.startsWith('{"level":')) return line;
  try {
    return textLine(JSON.parse(line)).trimEnd();
  } catch {
    return line;
  }
}

function textLine({ level, time, scope, msg, err }: Line): string {
  const name = Object.entries(LEVELS).find(([, number]) => number === level)?.[0] ?? String(level);
  const [, clock] = localTime(time).split(' ');
  const text = [msg, err?.message].filter(Boolean).join(': ');
  return `${visibleText(`${clock} ${name.padEnd(5)} ${scope === undefined ? '' : `${scope}: `}${text}`)}\n`;
}

function jsonLine({ level, time, ...rest }: Line): string {
  return `${escapeJson(JSON.stringify({ level, time, pid: process.pid, hostname: HOST, ...rest }, plainError))}\n`;
}

const HOST = hostname();

/** Errors have no enumerable fields of their own, so JSON would leave out everything. */
function plainError(_key: string, value: unknown): unknown {
  if (!(value instanceof Error)) return typeof value === 'bigint' ? Number(value) : value;
  return { ...value, type: value.name, message: value.message, stack: value.stack };
}

/** Writes a whole line. If the reader does not keep up, the line is lost after a moment rather than stalling the thread. */
function write(fd: number, line: string): void {
  const bytes = Buffer.from(line);
  let written = 0;
  for (let attempt = 0; written < bytes.length && attempt < ATTEMPTS; attempt++) {
    try {
      written += writeSync(fd, bytes, written);
    } catch (error) {
      // A failure of the log itself cannot be reported.
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') return;
      Atomics.wait(PAUSE, 0, 0, 1);
    }
  }
}

const ATTEMPTS = 20;
const PAUSE = new Int32Array(new SharedArrayBuffer(4));
