// The roles that pre-flight gives each kind of metric, for plans that tests build by hand.

export const OWN_COUNTER_ROLE = {
  origin: 'counters',
  source: 'prometheus',
  work: 'other',
  questions: ['success'],
  judge: 'comparison',
} as const;

export const OWN_HISTOGRAM_ROLE = { ...OWN_COUNTER_ROLE, questions: ['speed'] } as const;

export const PRESET_ERRORS_ROLE = {
  origin: 'preset',
  source: 'app',
  work: 'requests',
  questions: ['success', 'share'],
  judge: 'comparison',
} as const;

export const PRESET_LATENCY_ROLE = { ...PRESET_ERRORS_ROLE, questions: ['speed'] } as const;

export const QUERY_ROLE = {
  origin: 'query',
  source: 'prometheus',
  work: 'other',
  questions: [],
  judge: 'thresholds',
} as const;

export const RECOGNISED_QUERY_ROLE = { ...PRESET_ERRORS_ROLE, origin: 'query', judge: 'thresholds' } as const;
