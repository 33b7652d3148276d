import { isCredentialName } from '../../config/text/credentials.ts';
import type { Ms, Result } from '../../util/units.ts';
import { CANARY_HASH, STABLE_HASH } from '../metrics/arms.ts';
import { filled } from '../metrics/variables.ts';
import {
  at,
  durationIn,
  type Field,
  isGiven,
  isOn,
  itemsOf,
  numberIn,
  type Source,
  specOf,
  textAt,
  wholeOf,
} from '../read/field.ts';
import { ANALYSIS_TEMPLATE, CLUSTER_TEMPLATE } from '../read/kinds.ts';
import { named } from '../read/sources.ts';
import { notRead, type World } from '../release.ts';
import { byHand, carried, changed, type Fates, fatesIn, lost, type Row } from '../row.ts';

/** A metric of a template, as one analysis of a Rollout runs it. */
export interface Measuring {
  readonly metric: Field;
  readonly isDry: boolean;
  /** The analysis that runs it. */
  readonly analysis: Field;
  /** The text of a field with the arguments put in. */
  readonly fill: (field: Field) => Result<string, string>;
}

const OF_ANALYSIS: Fates = [
  ['args', carried, 'put into the metrics'],
  ['dryRun', carried, '`dry-run`'],
  ['startingStep', changed, 'Metrics are judged from the first step on.'],
  ['measurementRetention analysisRunMetadata', lost, 'There is no AnalysisRun: measurements stand in the report.'],
];

/** `metadata.labels['app']`, `spec.template.spec.containers[0].name` */
const fieldOf = (rollout: Source, path: string): string | null => {
  if (path === 'metadata.namespace') return '{{namespace}}';
  if (path === 'status.currentPodHash') return CANARY_HASH;
  // The rest of the status is that of one release, and the environment of pods may hold secrets.
  if (/^status\.|\benv\b/.test(path)) return null;
  const keys = [...path.matchAll(/\[['"]([^'"]+)['"]\]|([^.[\]]+)/g)].map(
    ([, quoted, key = '']) => quoted ?? numberIn(key) ?? key,
  );
  return textAt(wholeOf(rollout), ...keys) || null;
};

const argumentOf = (argument: Field, rollout: Source): string | null => {
  const hash = textAt(argument, 'valueFrom', 'podTemplateHashValue');
  if (hash !== '') return hash === 'Latest' ? CANARY_HASH : STABLE_HASH;
  if (!isGiven(at(argument, 'value'))) return fieldOf(rollout, textAt(argument, 'valueFrom', 'fieldRef', 'fieldPath'));
  return isCredentialName(textAt(argument, 'name')) ? null : textAt(argument, 'value');
};

/** The Rollout's own argument wins over a template's. */
const fillOf = (holders: readonly Field[], rollout: Source): Measuring['fill'] => {
  const all = holders
    .flatMap((one) => itemsOf(at(one, 'args')))
    .filter((one) => isGiven(at(one, 'value')) || isGiven(at(one, 'valueFrom')));
  return (field) =>
    filled(textAt(field), (name) => {
      const argument = all.find((one) => `args.${textAt(one, 'name')}` === name);
      return argument === undefined ? null : argumentOf(argument, rollout);
    });
};

/** Letters, `.`, `.*`, anchors and alternatives. Any other pattern is not run: one from a file could take forever. */
const isPlain = (pattern: string): boolean => /^[\w .^$|-]*$/.test(pattern.replaceAll('.*', ''));

/** `metricName` is an unanchored regular expression: argo-rollouts 9f8d111, utils/analysis/helpers.go. */
const isNamedBy = (pattern: string, name: string): boolean =>
  isPlain(pattern) &&
  pattern.split('|').some((alternative) => {
    const end = alternative.split('.*').reduce((from, piece) => {
      const search = Object.assign(new RegExp(piece, 'g'), { lastIndex: from });
      return search.test(name) ? search.lastIndex : Number.POSITIVE_INFINITY;
    }, 0);
    return end <= name.length;
  });

/** The metrics of all templates that an analysis names, and of those that they name. */
export const readAnalysis = (
  analysis: Field,
  { sources }: World,
): { readonly metrics: readonly Measuring[]; readonly rows: readonly Row[] } => {
  const holders = [analysis];
  const rows: Row[] = [];
  for (const holder of holders) {
    // Older versions name one template, in the analysis itself.
    for (const reference of isGiven(at(holder, 'templateName')) ? [holder] : itemsOf(at(holder, 'templates'))) {
      const [kind, name] = [
        isOn(reference, 'clusterScope') ? CLUSTER_TEMPLATE : ANALYSIS_TEMPLATE,
        textAt(reference, 'templateName'),
      ];
      const template = named(sources, analysis.source, kind, name, kind === CLUSTER_TEMPLATE ? null : undefined);
      if (template === null) rows.push(notRead(reference, kind.kind, name));
      else rows.push(...fatesIn(reference, [['templateName clusterScope', carried, '`metrics`']]));
      if (template !== null && !holders.some(({ source }) => source === template)) holders.push(specOf(template));
    }
  }
  const fill = fillOf(holders, analysis.source);
  const dry = holders.flatMap((one) => itemsOf(at(one, 'dryRun')));
  const all = holders.slice(1).flatMap((one) => itemsOf(at(one, 'metrics')));
  const fits = (one: Field, metric: Field): boolean => isNamedBy(textAt(one, 'metricName'), textAt(metric, 'name'));
  const unmet = dry.filter((one) => !all.some((metric) => fits(one, metric)));
  return {
    metrics: all.map((metric) => ({ metric, analysis, fill, isDry: dry.some((one) => fits(one, metric)) })),
    rows: [
      ...rows,
      ...holders.flatMap((one) => fatesIn(one, OF_ANALYSIS)),
      ...unmet.map((one) =>
        byHand(
          one,
          `${isPlain(textAt(one, 'metricName')) ? 'No metric matches this pattern' : 'This pattern is not evaluated'}, so its metrics can roll a release back. Add \`dry-run: true\` to those that should only report.`,
        ),
      ),
    ],
  };
};

/** '': it has none, or an argument of it is unknown. */
export const settingOf = ({ metric, fill }: Measuring, ...path: readonly string[]): string => {
  const text = fill(at(metric, ...path));
  return text.ok ? text.value : '';
};

/** How long an analysis holds up its step: until the last measurement of its slowest metric. */
export const lengthOf = (analysis: Field, world: World): Ms =>
  Math.max(
    0,
    ...readAnalysis(analysis, world).metrics.map((one) => {
      const waits = Math.max(0, (numberIn(settingOf(one, 'count')) ?? 1) - 1);
      return (durationIn(settingOf(one, 'initialDelay')) ?? 0) + waits * (durationIn(settingOf(one, 'interval')) ?? 0);
    }),
  );
