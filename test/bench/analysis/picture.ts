import type { Calibration } from '../../../src/base/model/plan.ts';
import { ODDS_THRESHOLDS } from '../../../src/core/analysis/questions/compare-rates.ts';
import { computeEvidenceScore } from '../../../src/core/analysis/statistics/evidence.ts';
import { buildEvidenceSettings } from '../../../src/core/analysis/windows/evidence-settings.ts';
import { SIMULATED_ERROR_METRIC, simulateActionRelease } from './action-decider.ts';
import { SIMULATED_STEP_SECONDS, SIMULATED_WEIGHTS, type SimulatedReleaseResult } from './ramp.ts';
import { createSeededRandom } from './random.ts';
import {
  createTrafficSimulator,
  drawPodErrorFactors,
  NOISELESS_SCENARIO,
  SIMULATED_STABLE_PODS,
  type SimulationScenario,
} from './world.ts';

const SCENARIO: SimulationScenario = { ...NOISELESS_SCENARIO, rate: 100, base: 0.01 };
const CALIBRATION: Calibration = { dispersion: 1, tolerance: 1.1, latencyBounds: [], evidenceWeight: 1, history: null };

/** The evidence score of one simulated release over time. */
interface EvidenceCurve {
  readonly name: string;
  readonly colour: string;
  readonly points: readonly (readonly [seconds: number, odds: number])[];
  readonly ending: SimulatedReleaseResult;
}

/** The releases to plot. Each seed was chosen to give a typical run. */
const RELEASES = [
  { name: 'good', ratio: 0.01, colour: '#1a7f37', seed: 'good 3' },
  { name: '2x', ratio: 0.02, colour: '#9a6700', seed: '2x 1' },
  { name: '5x', ratio: 0.05, colour: '#bc4c00', seed: '5x 9' },
  { name: '50 % fail', ratio: 0.5, colour: '#cf222e', seed: 'half 1' },
] as const;

const simulateEvidenceCurve = ({ name, ratio, colour, seed }: (typeof RELEASES)[number]): EvidenceCurve => {
  const random = createSeededRandom(seed);
  const settings = buildEvidenceSettings(SIMULATED_ERROR_METRIC, CALIBRATION, SIMULATED_WEIGHTS.length, null);
  const points: [number, number][] = [[0, 1]];
  const world = createTrafficSimulator(
    SCENARIO,
    drawPodErrorFactors(SIMULATED_STABLE_PODS, SCENARIO, random),
    ratio,
    random,
  );
  const ending = simulateActionRelease(world, random, 0, CALIBRATION, ({ seconds, stream }) => {
    points.push([seconds, computeEvidenceScore(stream.evidence, settings)]);
  });
  return { name, colour, points, ending };
};

const [WIDTH, HEIGHT] = [820, 420];
const PLOT = { left: 64, right: 690, top: 44, bottom: 352 };
const MIN_PLOTTED_SCORE = 0.01;
const MAX_PLOTTED_SCORE = 1_000;
const PLAN_SECONDS = SIMULATED_WEIGHTS.length * SIMULATED_STEP_SECONDS;

const toPlotX = (seconds: number): string =>
  (PLOT.left + (Math.min(seconds, PLAN_SECONDS) / PLAN_SECONDS) * (PLOT.right - PLOT.left)).toFixed(1);

const toPlotY = (odds: number): string => {
  const fraction =
    Math.log(Math.min(MAX_PLOTTED_SCORE, Math.max(MIN_PLOTTED_SCORE, odds)) / MIN_PLOTTED_SCORE) /
    Math.log(MAX_PLOTTED_SCORE / MIN_PLOTTED_SCORE);
  return (PLOT.bottom - fraction * (PLOT.bottom - PLOT.top)).toFixed(1);
};

const renderSvgText = (left: string | number, top: string | number, content: string, attributes = ''): string =>
  `<text x="${left}" y="${top}"${attributes}>${content}</text>`;

const renderStepBands = (): readonly string[] =>
  SIMULATED_WEIGHTS.flatMap((weight, step) => {
    const [from, to] = [toPlotX(step * SIMULATED_STEP_SECONDS), toPlotX((step + 1) * SIMULATED_STEP_SECONDS)];
    const fill = step % 2 === 0 ? '#f6f8fa' : '#ffffff';
    const height = PLOT.bottom - PLOT.top;
    return [
      `<rect x="${from}" y="${PLOT.top}" width="${(Number(to) - Number(from)).toFixed(1)}" height="${height}" fill="${fill}"/>`,
      renderSvgText(
        ((Number(from) + Number(to)) / 2).toFixed(1),
        PLOT.top - 10,
        `${weight * 100} %`,
        ' text-anchor="middle"',
      ),
    ];
  });

const renderAxes = (): readonly string[] => [
  ...[0.01, 0.1, 1, 10, 100, 1_000].flatMap((odds) => [
    `<line x1="${PLOT.left}" x2="${PLOT.right}" y1="${toPlotY(odds)}" y2="${toPlotY(odds)}" stroke="#d0d7de"/>`,
    renderSvgText(PLOT.left - 8, Number(toPlotY(odds)) + 4, String(odds), ' text-anchor="end"'),
  ]),
  ...[0, 60, 120, 180, 240, 300].map((seconds) =>
    renderSvgText(toPlotX(seconds), PLOT.bottom + 20, `${seconds} s`, ' text-anchor="middle"'),
  ),
  renderSvgText(PLOT.left - 48, PLOT.top - 28, 'Evidence score', ' font-weight="600"'),
  renderSvgText(PLOT.right, PLOT.top - 28, 'weight', ' text-anchor="end" font-weight="600"'),
];

const renderThresholdLines = (): readonly string[] =>
  [
    [ODDS_THRESHOLDS.balanced.rollbackOdds, 'roll back', '#cf222e'],
    [ODDS_THRESHOLDS.balanced.holdOdds, 'hold', '#9a6700'],
  ].flatMap(([odds, name, colour]) => [
    `<line x1="${PLOT.left}" x2="${PLOT.right}" y1="${toPlotY(Number(odds))}" y2="${toPlotY(Number(odds))}" stroke="${colour}" stroke-dasharray="6 4"/>`,
    renderSvgText(PLOT.right + 8, Number(toPlotY(Number(odds))) + 4, `${odds}: ${name}`, ` fill="${colour}"`),
  ]);

const renderEvidenceCurve = ({ points, colour, ending }: EvidenceCurve): readonly string[] => {
  const path = points.map(([seconds, odds]) => `${toPlotX(seconds)},${toPlotY(odds)}`).join(' ');
  const [seconds, odds] = points.at(-1) ?? [0, 1];
  const rollbackMarker = ending.rolledBack
    ? `<circle cx="${toPlotX(seconds)}" cy="${toPlotY(odds)}" r="5" fill="${colour}"/>`
    : '';
  return [`<polyline points="${path}" fill="none" stroke="${colour}" stroke-width="2"/>`, rollbackMarker];
};

const renderLegend = (curves: readonly EvidenceCurve[]): readonly string[] =>
  curves.map(({ name, colour, ending }, index) => {
    const outcomeText = ending.rolledBack
      ? `back after ${ending.seconds} s, ${ending.harmed} requests failed`
      : `promoted after ${ending.seconds} s`;
    const [column, row] = [index % 2, Math.floor(index / 2)];
    return renderSvgText(
      PLOT.left + column * 340,
      PLOT.bottom + 44 + row * 18,
      `● ${name}: ${outcomeText}`,
      ` fill="${colour}"`,
    );
  });

/**
 * Renders an SVG of the evidence score over time for four simulated releases, at 100 requests/s with a 1% error rate on
 * stable.
 */
export const renderEvidenceChart = (): string => {
  const curves = RELEASES.map(simulateEvidenceCurve);
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${HEIGHT}" width="${WIDTH}" height="${HEIGHT}" font-family="system-ui, sans-serif" font-size="13" fill="#1f2328">`,
    '<title>Evidence against four simulated releases</title>',
    `<rect width="${WIDTH}" height="${HEIGHT}" rx="6" fill="#ffffff"/>`,
    ...renderStepBands(),
    ...renderAxes(),
    ...renderThresholdLines(),
    ...curves.flatMap(renderEvidenceCurve),
    ...renderLegend(curves),
    '</svg>',
    '',
  ].join('\n');
};
