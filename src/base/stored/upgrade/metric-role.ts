// Works out what a stored metric is. Before version 4, that followed from which of its optional keys were set.

import type { UnknownRecord } from '../../util/shape.ts';
import { asArray, asRecord } from '../../util/shape.ts';

const findOrigin = ({ kind, gate, signals }: UnknownRecord): string => {
  if (asRecord(gate)['isRouterWatch'] === true) return 'added';
  if (kind === 'measured' || gate !== undefined) return 'query';
  return signals === undefined ? 'counters' : 'preset';
};

const findSource = ({ provider, metricEndpoint, signals }: UnknownRecord, origin: string): string => {
  if (provider !== undefined) return 'vendor';
  if (metricEndpoint !== undefined) return 'endpoint';
  if (typeof asRecord(signals)['podLabel'] === 'string') return 'app';
  return origin === 'preset' || origin === 'added' ? 'router' : 'prometheus';
};

const findJudge = ({ kind, gate }: UnknownRecord): string => {
  if (kind === 'measured') return 'thresholds';
  if (gate === undefined) return 'comparison';
  return asRecord(gate)['flaw'] === undefined ? 'thresholds' : 'both';
};

export const withMetricRole = (metric: UnknownRecord): UnknownRecord => {
  const { kind, signals, countedWork } = metric;
  const origin = findOrigin(metric);
  const questions: string[] = [];
  if (kind !== 'measured') questions.push(kind === 'counted' ? 'success' : 'speed');
  const disabledChecks = asArray(asRecord(signals)['disabledChecks']);
  const countsResponses = signals !== undefined && (kind === 'counted' || origin === 'query');
  if (countedWork !== undefined || (countsResponses && !disabledChecks.includes('unanswered'))) questions.push('share');
  const work = countedWork ?? (signals === undefined ? 'other' : 'requests');
  const role = { origin, source: findSource(metric, origin), work, questions, judge: findJudge(metric) };
  if (origin !== 'added') return { ...metric, ...role };

  // The watch of the router had no thresholds, and always looked for clients that gave up.
  const watchSignals = {
    ...asRecord(signals),
    disabledChecks: disabledChecks.filter((check) => check !== 'unanswered'),
  };
  return { ...metric, ...role, signals: watchSignals, floor: 0.01 };
};
