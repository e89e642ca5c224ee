import type { Html } from '../frame/icon.tsx';

export interface Bar {
  readonly label: string;
  /** Undefined if nothing was measured. */
  readonly value: number | undefined;
  /** The exact value, for the tooltip and the table. */
  readonly text: string;
}

interface ChartProps {
  readonly bars: readonly Bar[];
  /** The value at the upper line, which no bar exceeds. */
  readonly top: number;
  readonly formatTick: (value: number) => string;
}

const HEIGHT = 112;
// The smallest value stays visible beside the largest.
const MIN_HEIGHT = 2;

/** Draws bars. Widths are percentages, so that the chart fits any screen and its text keeps its size. */
export function BarChart({ bars, top, formatTick }: ChartProps): Html {
  const step = 100 / bars.length;
  const share = bars.length > 7 ? 0.66 : 0.5;
  const at = (steps: number): string => `${(steps * step).toFixed(2)}%`;
  const isEmpty = bars.every(({ value = 0 }) => value === 0);
  return (
    <svg class="chart" height={HEIGHT + 22} aria-hidden="true">
      {[0, 0.5, 1].map((part) => (
        <>
          <line x2="100%" y1={HEIGHT * (1 - part) + 0.5} y2={HEIGHT * (1 - part) + 0.5} />
          {(part === 0 || !isEmpty) && (
            <text x="-8" y={HEIGHT * (1 - part) + 4} text-anchor="end">
              {part === 0 ? 0 : formatTick(top * part)}
            </text>
          )}
        </>
      ))}
      <text y={HEIGHT + 19}>{bars[0]?.label}</text>
      <text x={at(Math.floor(bars.length / 2) + 0.5)} y={HEIGHT + 19} text-anchor="middle">
        {bars[Math.floor(bars.length / 2)]?.label}
      </text>
      <text x="100%" y={HEIGHT + 19} text-anchor="end">
        {bars.at(-1)?.label}
      </text>
      {bars.map(({ label, value, text }, index) => {
        const height = Math.max(Math.round((HEIGHT * (value ?? 0)) / top), MIN_HEIGHT);
        return (
          <g>
            <rect class="chart-column" x={at(index)} width={at(1)} height={HEIGHT} />
            {value !== undefined && (
              <rect x={at(index + (1 - share) / 2)} y={HEIGHT - height} width={at(share)} height={height} rx="1.5" />
            )}
            <text class="chart-tip" x="100%" y="-10" text-anchor="end">
              {label}: {text}
            </text>
          </g>
        );
      })}
    </svg>
  );
}

/** Returns the smallest round number from `value` on whose half is a whole number. */
export function roundUp(value: number): number {
  const unit = 10 ** Math.floor(Math.log10(Math.max(value, 1)));
  const steps = unit === 1 ? [2, 4, 6, 8, 10] : [1, 1.2, 1.6, 2, 3, 4, 5, 6, 8, 10];
  return steps.map((step) => Math.round(step * unit)).find((each) => each >= value) ?? value;
}
