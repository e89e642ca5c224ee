/** A list's item or a line, as far as pairing needs it. */
export interface Pairable {
  readonly key: string;
  /** Its parts, such as `id:7`. One that no other item has identifies it. */
  readonly marks: readonly string[];
  /** How it starts. Items in the same place are probably the same one if they start alike. */
  readonly lead: string;
}

export const UNPAIRED = -1;
const REPEATED = -2;
// Two different issues can share one value by chance, such as their number of comments.
const MIN_SHARE = 1 / 3;

/** Finds each earlier item among the current ones. Every step takes linear time, apart from one sort. */
export class Pairing {
  /** For each earlier item, the index of the current one. */
  readonly partners: Int32Array;
  private readonly taken: Uint8Array;
  private readonly before: readonly Pairable[];
  private readonly now: readonly Pairable[];

  constructor(before: readonly Pairable[], now: readonly Pairable[]) {
    this.before = before;
    this.now = now;
    this.partners = new Int32Array(before.length).fill(UNPAIRED);
    this.taken = new Uint8Array(now.length);
  }

  isAdded(to: number): boolean {
    return this.taken[to] === 0;
  }

  pair(from: number, to: number): void {
    if (this.partners[from] !== UNPAIRED || !this.isAdded(to)) return;
    this.partners[from] = to;
    this.taken[to] = 1;
  }

  pairUnique(): void {
    const owners = findOwners(this.now, ({ key }) => [key]);
    for (const [key, from] of findOwners(this.before, ({ key }) => [key])) {
      const to = owners.get(key) ?? REPEATED;
      if (from !== REPEATED && to !== REPEATED) this.pair(from, to);
    }
  }

  /** Pairs the remaining equal items, in their order. */
  pairEqual(): void {
    const free = new Map<string, number[]>();
    for (let to = this.now.length - 1; to >= 0; to -= 1) {
      const key = this.now[to]?.key;
      if (key === undefined || !this.isAdded(to)) continue;
      const indexes = free.get(key);
      if (indexes === undefined) free.set(key, [to]);
      else indexes.push(to);
    }
    this.before.forEach(({ key }, from) => {
      if (this.partners[from] === UNPAIRED) this.pair(from, free.get(key)?.pop() ?? UNPAIRED);
    });
  }

  /** Pairs the items that share the most marks which no other item has. */
  pairByMarks(): void {
    if (!this.partners.includes(UNPAIRED) || !this.taken.includes(0)) return;
    const oldOwners = findOwners(this.before, ({ marks }) => marks);
    const owners = findOwners(this.now, ({ marks }) => marks);
    const candidates: { from: number; to: number; share: number }[] = [];
    this.before.forEach(({ marks }, from) => {
      if (this.partners[from] !== UNPAIRED) return;
      const unique = marks.filter((mark) => oldOwners.get(mark) === from);
      if (unique.length === 0) return;
      const shares = new Map<number, number>();
      for (const mark of unique) {
        const to = owners.get(mark) ?? REPEATED;
        // An ID usually comes first, and is enough even if several timestamps have changed.
        const weight = mark === marks[0] ? 1 : 1 / unique.length;
        if (to !== REPEATED) shares.set(to, (shares.get(to) ?? 0) + weight);
      }
      for (const [to, share] of shares) if (share >= MIN_SHARE) candidates.push({ from, to, share });
    });
    for (const { from, to } of candidates.sort((a, b) => b.share - a.share)) this.pair(from, to);
  }

  /** Pairs items that follow a pair or the start, and then those that precede a pair or the end. */
  pairNeighbours(by: 'key' | 'lead'): void {
    const { before, now, partners } = this;
    const pairIfAlike = (from: number, to: number): void => {
      if (before[from]?.[by] === now[to]?.[by]) this.pair(from, to);
    };
    pairIfAlike(0, 0);
    for (let from = 1; from < before.length; from += 1) {
      const previous = partners[from - 1] ?? UNPAIRED;
      if (previous !== UNPAIRED) pairIfAlike(from, previous + 1);
    }
    pairIfAlike(before.length - 1, now.length - 1);
    for (let from = before.length - 2; from >= 0; from -= 1) {
      const next = partners[from + 1] ?? UNPAIRED;
      if (next !== UNPAIRED) pairIfAlike(from, next - 1);
    }
  }

  /** Returns the first earlier item that now comes before one that it followed. */
  findMoved(): number | undefined {
    let previous = UNPAIRED;
    for (let from = 0; from < this.partners.length; from += 1) {
      const to = this.partners[from] ?? UNPAIRED;
      if (to === UNPAIRED) continue;
      if (to < previous) return from;
      previous = to;
    }
    return undefined;
  }
}

/** Returns the index of the only item with each text, or REPEATED. */
function findOwners(items: readonly Pairable[], listTexts: (item: Pairable) => readonly string[]): Map<string, number> {
  const owners = new Map<string, number>();
  items.forEach((item, index) => {
    for (const text of listTexts(item)) {
      const owner = owners.get(text);
      if (owner === undefined) owners.set(text, index);
      else if (owner !== index && owner !== REPEATED) owners.set(text, REPEATED);
    }
  });
  return owners;
}
