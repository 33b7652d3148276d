// Detects Flagger's syntax in `metrics`, to report one error instead of one for each key and variable. The syntax:
// https://docs.flagger.app/usage/metrics

import { toYamlSnippet } from '../../base/findings/finding.ts';
import { type ConfigFinding, createConfigFinding } from '../../base/findings/position.ts';
import { getScalarText } from '../hints/numbers.ts';
import { type ListTree, type MapTree, parseYaml, type Tree } from '../text/tree.ts';
import {
  findNestedMap,
  formatFlaggerMetrics,
  hasAnyKey,
  isBuiltInMetric,
  isMetricTemplate,
} from './flagger-snippet.ts';

/** Matches the variables that only Flagger has. `[{{ interval }}]` is not among them, because it is valid here. */
const FLAGGER_VARIABLE = /\{\{\s*(?:target|ingress|variables\.\w+)\s*\}\}/;
/** Any variable is valid in a PromQL comment, and in a template of LogQL's `line_format` or `label_format`. */
const COMMENT_OR_LOGQL_TEMPLATE = /#.*|\b(?:line|label)_format\b[\s\S]*/g;

const isFlaggerMetric = (entry: MapTree): boolean => {
  if (hasAnyKey(entry, 'preset', 'requests', 'failures', 'histogram', 'url', 'external')) return false;
  if (hasAnyKey(entry, 'thresholdRange', 'templateRef') || isBuiltInMetric(entry) || isMetricTemplate(entry))
    return true;
  const query = getScalarText(entry, 'query').replace(COMMENT_OR_LOGQL_TEMPLATE, '');
  return FLAGGER_VARIABLE.test(query) || (query !== '' && hasAnyKey(entry, 'threshold'));
};

/** Lists the entries of a list, also if it is nested as in a Canary. */
const listNestedEntries = (tree: Tree): readonly MapTree[] => {
  if (tree.kind === 'scalar') return [];
  if (tree.kind === 'list') return tree.items.flatMap(listNestedEntries);
  const nested = tree.entries.find(({ key }) => ['spec', 'analysis', 'canaryAnalysis', 'metrics'].includes(key));
  return nested === undefined || isMetricTemplate(tree) ? [tree] : listNestedEntries(nested.value);
};

/** Lists the items of `metrics`. Its value is still text if it has several YAML documents. */
const listItemsOrDocuments = (tree: Tree): readonly Tree[] => {
  if (tree.kind !== 'scalar') return tree.kind === 'list' ? tree.items : [tree];
  return tree.text.split(/^---.*$/m).flatMap((text) => parseYaml('', text, '').tree ?? []);
};

const isCanary = (tree: Tree): tree is MapTree => tree.kind === 'map' && getScalarText(tree, 'kind') === 'Canary';

const isFromFlagger = (item: Tree): boolean => isCanary(item) || listNestedEntries(item).some(isFlaggerMetric);

export const hasFlaggerSyntax = (metrics: Tree): boolean => listItemsOrDocuments(metrics).some(isFromFlagger);

export interface FlaggerPaste {
  /** The error, whose advice is the YAML to use instead. */
  readonly issue: ConfigFinding;
  /** The entries of `metrics` that are not Flagger's, or null if there are none. */
  readonly otherMetrics: ListTree | null;
}

/** Returns null if `metrics` has nothing in Flagger's syntax. `deployment` is the value of that input, if it is set. */
export const findFlaggerPaste = (metrics: Tree, deployment: string): FlaggerPaste | null => {
  const items = listItemsOrDocuments(metrics);
  const pastedItems = items.filter(isFromFlagger);
  const [firstItem] = pastedItems;
  if (firstItem === undefined) return null;

  const targetRef = findNestedMap(pastedItems.find(isCanary), 'spec', 'targetRef');
  const entries = pastedItems.flatMap(listNestedEntries).filter(isFlaggerMetric);
  const corrected = formatFlaggerMetrics(entries, targetRef === null ? deployment : getScalarText(targetRef, 'name'));
  const otherItems = metrics.kind === 'list' ? items.filter((item) => !pastedItems.includes(item)) : [];
  const message =
    "This is Flagger's syntax. Replace Flagger's metrics with the corrected YAML in the report. To convert a whole Canary with its templates, use the `migrate` command";
  const place = metrics.kind === 'list' ? firstItem.place : metrics.place;
  return {
    issue: { ...createConfigFinding('invalid-metric', place, message), snippet: toYamlSnippet(corrected) },
    otherMetrics: otherItems.length === 0 ? null : { kind: 'list', items: otherItems, place: metrics.place },
  };
};
