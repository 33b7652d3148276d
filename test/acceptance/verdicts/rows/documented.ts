// Reads every metrics example of the README, the manual and examples/.
import { parseAllDocuments, stringify } from 'yaml';
import { listRepositoryFiles, readRepositoryFile } from '../../../../scripts/sources.ts';
import { asYamlMap, documentedExamples, isYamlMap } from '../../../contract/examples.ts';
import { parseMetrics, type Row } from '../row.ts';

/** The inputs that say where an example's metrics come from. Its workload, route and steps are not used. */
const SOURCE_INPUTS = ['store', 'store-settings', 'scrape', 'scrape-router', 'web'];
const METRIC_KEYS = ['preset', 'query', 'requests', 'histogram', 'external'];

const isMetric = (node: unknown): boolean => METRIC_KEYS.some((key) => typeof asYamlMap(node)[key] === 'string');

const findMetricInputs = (node: unknown): readonly Row['inputs'][] => {
  if ([node].flat().some(isMetric)) return [{ metrics: stringify(node) }];
  if (Array.isArray(node)) return node.flatMap(findMetricInputs);
  // The `metrics` of a Kubernetes object are an autoscaler's or another tool's.
  if (!isYamlMap(node) || 'apiVersion' in node) return [];
  const { metrics, ...others } = node;
  if (typeof metrics !== 'string' && !Array.isArray(metrics)) return Object.values(node).flatMap(findMetricInputs);
  const sources = SOURCE_INPUTS.filter((name) => name in node).map((name) => [name, String(node[name])]);
  return [
    { ...Object.fromEntries(sources), metrics: typeof metrics === 'string' ? metrics : stringify(metrics) },
    ...findMetricInputs(others),
  ];
};

const listDocuments = (): readonly { readonly file: string; readonly document: unknown }[] => {
  const documents = documentedExamples.map(({ where, document }) => ({ file: where.replace(/,.*/, ''), document }));
  const yamlFiles = listRepositoryFiles('{docs,examples}/**/*.{yml,yaml}', 'examples/*/.github/**/*.{yml,yaml}');
  // A chart's templates are not YAML. They pass `metrics` as a flag.
  for (const file of yamlFiles.filter((path) => !path.includes('/templates/')))
    for (const document of parseAllDocuments(readRepositoryFile(file)))
      documents.push({ file, document: document.toJS() });
  for (const file of [...listRepositoryFiles('README.md', '{docs,examples}/**/*.{md,sh}'), ...yamlFiles])
    for (const flag of readRepositoryFile(file).matchAll(/"--metrics=([^"]+)"|--metrics[ =](['"])(.+?)\2/gs))
      documents.push({ file, document: { metrics: flag[1] ?? flag[3] } });
  return documents;
};

export const listDocumentedRows = (): readonly Row[] => {
  const rows = new Map<string, Row>();
  for (const { file, document } of listDocuments())
    for (const inputs of findMetricInputs(document)) {
      const metrics = parseMetrics(inputs.metrics);
      const key = JSON.stringify({ ...inputs, metrics });
      const names = metrics.map(({ name, preset }) => name ?? `preset ${preset}`).join(' + ');
      const name = `${file}: ${names}${'store' in inputs ? ` from ${inputs['store']}` : ''}`;
      // Most teams copy the README's metrics, so those must also stop a version that hangs.
      if (file === 'README.md') rows.set(key, { name, inputs, extraFaults: ['hangs'] });
      else if (!rows.has(key)) rows.set(key, { name, inputs });
    }
  return [...rows.values()];
};
