import { LazyMap } from '../../../runtime/lazy-collections.ts';
import { type MadeRecord, madeAs } from '../base/made-record.ts';

/** The usual identities are one of these words and a number (`identityOf`). */
const WORDS = ['born ', 'inode '];
const PLAIN_NUMBER = /^[1-9]\d{0,17}$|^[1-8]\d{18}$/;
/** 1 plus the index in `WORDS`, or 0; then the number. */
const ROW_BYTES = 9;

/** The records of a content's files, by index. Nearly all are of files that this peer has made, and these take 9 bytes. */
export class MadeRecords {
  readonly #count: number;
  #rows: DataView | undefined;
  readonly #others = new LazyMap<number, MadeRecord>();

  /** @param count of the content's files */
  constructor(count: number) {
    this.#count = count;
  }

  has(index: number): boolean {
    return this.#kindOf(index) > 0 || this.#others.has(index);
  }

  get(index: number): MadeRecord | undefined {
    const kind = this.#kindOf(index);
    if (kind === 0) return this.#others.get(index);
    return madeAs(WORDS[kind - 1] + this.#rows!.getBigInt64(index * ROW_BYTES + 1));
  }

  set(index: number, record: MadeRecord): void {
    const { identity, origin, isUnproven } = record;
    const word = WORDS.findIndex((each) => identity.startsWith(each));
    const number = word < 0 ? '' : identity.slice(WORDS[word].length);
    this.delete(index);
    if (origin === 'made' && !isUnproven && this.#isFile(index) && PLAIN_NUMBER.test(number)) {
      this.#rows ??= new DataView(new ArrayBuffer(this.#count * ROW_BYTES));
      this.#rows.setUint8(index * ROW_BYTES, word + 1);
      this.#rows.setBigInt64(index * ROW_BYTES + 1, BigInt(number));
    } else this.#others.set(index, record);
  }

  delete(index: number): void {
    if (this.#kindOf(index) > 0) this.#rows!.setUint8(index * ROW_BYTES, 0);
    else this.#others.delete(index);
  }

  #kindOf(index: number): number {
    return this.#rows && this.#isFile(index) ? this.#rows.getUint8(index * ROW_BYTES) : 0;
  }

  /** The folder has a record too. */
  #isFile(index: number): boolean {
    return index >= 0 && index < this.#count;
  }
}
