import { readWidth } from '../text-width.ts';
import { shortenLine } from '../wrap-text.ts';

const CLEAR_BELOW = '\r\u001b[J';
// A line that wraps, such as while the window shrinks, would not be erased.
const [NO_WRAP, WRAP] = ['\u001b[?7l', '\u001b[?7h'];
// Durations are shown in seconds.
const REDRAW_MS = 1_000;

/** Text below the picture, such as a prompt. */
interface Prompt {
  /** Number of its lines above the cursor. */
  readonly rows: number;
  /** Writes it again after other output. */
  redrawPrompt(): void;
}

type Picture = () => readonly string[];

/** Writes lines to standard error and, on a terminal, updates a picture below them. */
export class Screen {
  private picture: Picture = () => [];
  private drawn: readonly string[] = [];
  private timer: NodeJS.Timeout | undefined;
  private readonly prompt: () => Prompt;

  constructor(prompt: () => Prompt) {
    this.prompt = prompt;
  }

  get isTerminal(): boolean {
    return process.stderr.isTTY;
  }

  /** Maximum number of lines of a picture, so that the prompt and the last lines stay visible. */
  get height(): number {
    return Math.max(3, (process.stderr.rows || 24) - 4);
  }

  printLine(text: string): void {
    this.erase();
    process.stderr.write(`${text}\n`);
    this.paint();
  }

  /** Writes nothing while another program uses the terminal. */
  async holdDuring<T>(use: () => Promise<T>): Promise<T> {
    const { picture } = this;
    this.showLivePicture(undefined);
    try {
      return await use();
    } finally {
      this.showLivePicture(picture);
    }
  }

  /** Shows a picture. On a terminal, updates it every second until the next call. */
  showLivePicture(picture: Picture | undefined): void {
    clearInterval(this.timer);
    this.picture = picture ?? (() => []);
    this.redraw();
    if (picture !== undefined && this.isTerminal) this.timer = setInterval(() => this.redraw(), REDRAW_MS).unref();
  }

  /** Draws the picture again if it has changed. */
  redraw(): void {
    const now = this.picture();
    if (now.length === this.drawn.length && now.every((line, index) => line === this.drawn[index])) return;
    this.erase();
    this.paint();
  }

  private erase(): void {
    if (!this.isTerminal) return;
    const up = this.drawn.length + this.prompt().rows;
    process.stderr.write(`${up === 0 ? '' : `\u001b[${up}A`}${CLEAR_BELOW}`);
    this.drawn = [];
  }

  private paint(): void {
    if (!this.isTerminal) return;
    this.drawn = this.picture();
    const lines = this.drawn.map((line) => shortenLine(line, readWidth(process.stderr)));
    if (lines.length > 0) process.stderr.write(`${NO_WRAP}${lines.join('\n')}\n${WRAP}`);
    this.prompt().redrawPrompt();
  }
}
