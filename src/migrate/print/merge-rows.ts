// Merges the settings from all rows of the migration report into one configuration, and drops those that fail
// validation.

import type { ConfigFinding } from '../../base/findings/position.ts';
import { asRecord, asString, toCanonicalJson } from '../../base/util/shape.ts';
import type { Json } from '../../base/util/units.ts';
import { INPUTS } from '../../config/inputs/inputs.ts';
import type { AdapterCatalog } from '../../config/release/routes.ts';
import { formatBacktickList } from '../../config/text/words.ts';
import { type ConfigValues, Row, type StepInputValues } from '../row.ts';
import { GENERATED_CONFIG_PATH, validateGeneratedConfig } from './check.ts';

/** The content of the config file, and the inputs of the workflow step. */
interface MergedSettings {
  readonly config: ConfigValues;
  readonly inputs: StepInputValues;
}

export interface ValidatedRows {
  readonly rows: readonly Row[];
  /** The merged config file and step inputs. Null if the converted settings are not a valid configuration. */
  readonly settings: MergedSettings | null;
  readonly warnings: readonly string[];
}

const getConversionRowSettings = (row: Row): ConfigValues => ({ ...row.addedConfig, ...row.addedInputs });

const toManualStepRow = (row: Row, text: string): Row => ({ ...row, ...Row.manual(row.field, text), addedInputs: {} });

/**
 * Keeps the first value of each setting, and reports later fields with a different value as manual steps. Flagger and
 * Argo Rollouts allow some values per metric or step, where this action has one per release.
 */
const withoutConflictingSettings = (rows: readonly Row[]): readonly Row[] => {
  const firstValues = new Map<string, Json>();
  return rows.map((row) => {
    const scalarEntries = Object.entries(getConversionRowSettings(row)).filter(([, value]) => !Array.isArray(value));
    const conflictingKeys = scalarEntries
      .filter(([key, value]) => (firstValues.get(key) ?? value) !== value)
      .map(([key]) => key);
    if (conflictingKeys.length > 0)
      return toManualStepRow(
        row,
        `Not converted. A release has only one ${formatBacktickList(conflictingKeys.slice(0, 1))}, and an earlier field set a different value.`,
      );
    for (const [key, value] of scalarEntries) firstValues.set(key, value);
    return row;
  });
};

/**
 * Flagger or Argo Rollouts may split traffic on several kinds of router at once, but this action uses only one. The
 * first router is kept.
 */
const withSingleRouter = (rows: readonly Row[], { routeKinds }: AdapterCatalog): readonly Row[] => {
  const findRowRouter = ({ addedConfig = {} }: Row): string | undefined =>
    routeKinds.find(({ aliases }) => aliases.includes(String(addedConfig['route']).split('/')[0] ?? ''))?.routerName;
  const firstRouter = rows.map(findRowRouter).find((router) => router !== undefined);
  const text = `Not converted. A rollout uses one router, here \`${firstRouter}\`. Requests through this route stay on stable. See the plan for what that requires.`;
  return rows.map((row) => ((findRowRouter(row) ?? firstRouter) === firstRouter ? row : toManualStepRow(row, text)));
};

const appendSuffixToDuplicateNames = (items: readonly Json[]): readonly Json[] => {
  const names = items.map((item) => asString(asRecord(item)['name']));
  return items.map((item, index) => {
    const duplicateCount = names.slice(0, index).filter((name) => name !== null && name === names[index]).length;
    return duplicateCount === 0 ? item : { ...(item as ConfigValues), name: `${names[index]} (${duplicateCount + 1})` };
  });
};

const mergeSettingValues = (values: readonly Json[]): Json => {
  if (!Array.isArray(values[0])) return values[0] ?? null;
  const allItems = (values as readonly (readonly Json[])[]).flat();
  const items = [...new Map(allItems.map((item) => [toCanonicalJson(item), item])).values()];
  return items.length === 1 && typeof items[0] === 'string' ? items[0] : appendSuffixToDuplicateNames(items);
};

/** Merges the settings, and sorts them in the order in which the inputs are documented. */
const mergeSettings = (settingsList: readonly ConfigValues[]): ConfigValues => {
  const getDocumentationIndex = (key: string): number => INPUTS.findIndex(({ name }) => name === key);
  const keys = [...new Set(settingsList.flatMap(Object.keys))].sort(
    (a, b) => getDocumentationIndex(a) - getDocumentationIndex(b),
  );
  const listValuesForKey = (key: string): readonly Json[] =>
    settingsList.filter((settings) => key in settings).map((settings) => settings[key] ?? null);
  return Object.fromEntries(keys.map((key) => [key, mergeSettingValues(listValuesForKey(key))]));
};

/** A metric's `language` is only needed if `store` is set. */
const withoutMetricLanguage = (config: ConfigValues): ConfigValues => {
  if (!('metrics' in config)) return config;
  const metrics = config['metrics'] as readonly ConfigValues[];
  return { ...config, metrics: metrics.map(({ language: _, ...metric }) => metric) };
};

export const mergeConversionRowsIntoConfig = (rows: readonly Row[]): MergedSettings => {
  const config = mergeSettings(rows.map((row) => row.addedConfig ?? {}));
  const inputs = mergeSettings(rows.map((row) => row.addedInputs ?? {})) as StepInputValues;
  const fullConfig = 'store' in inputs ? config : withoutMetricLanguage(config);
  const { prometheus, ...rest } = fullConfig;
  // If Prometheus needs credentials, its URL goes into the workflow instead of the config file. Otherwise anyone who
  // can edit the config file could send the credentials to another server.
  const sendsCredentials =
    typeof prometheus === 'string' && Object.keys(inputs).some((key) => key.startsWith('prometheus-'));
  if (!sendsCredentials) return { config: fullConfig, inputs };
  return { config: rest, inputs: mergeSettings([inputs, { prometheus }]) as StepInputValues };
};

const getFindingSettingName = ({ position: { file, path } }: ConfigFinding): string =>
  file === GENERATED_CONFIG_PATH ? (path.split(/[.[]/)[0] ?? '') : file;

/**
 * If one of these settings is invalid, `migrate` generates no files for the release. Without the setting, the workflow
 * would release something else, or release it less safely.
 */
const ESSENTIAL_SETTINGS = ['deployment', 'image', 'metrics', 'steps', 'strategy', 'keep-stable'];

/**
 * Merges the settings of the migration report's rows, and keeps those that pass validation. A row with an invalid
 * setting becomes a manual step that reports the error.
 */
export const mergeAndValidateConvertedSettings = (
  sourceRows: readonly Row[],
  catalogue: AdapterCatalog,
): ValidatedRows => {
  const rows = withSingleRouter(withoutConflictingSettings(sourceRows), catalogue);
  const settings = mergeConversionRowsIntoConfig(rows);
  if (!rows.some((row) => 'deployment' in getConversionRowSettings(row))) return { rows, settings: null, warnings: [] };
  const { issues, warnings } = validateGeneratedConfig(settings.config, settings.inputs, catalogue);
  const [issue] = issues;
  if (issue === undefined) return { rows, settings, warnings };
  const key = getFindingSettingName(issue);
  const text = `The converted \`${key}\` would be invalid. ${issue.message}.`;
  const setsInvalidKey = (row: Row): boolean => key in getConversionRowSettings(row);
  if (!rows.some(setsInvalidKey))
    return {
      rows: [...rows, ...rows.slice(0, 1).map((row) => toManualStepRow(row, text))],
      settings: null,
      warnings: [],
    };
  const remainingRows = rows.map((row) => (setsInvalidKey(row) ? toManualStepRow(row, `Not converted. ${text}`) : row));
  if (ESSENTIAL_SETTINGS.includes(key)) return { rows: remainingRows, settings: null, warnings: [] };
  return mergeAndValidateConvertedSettings(remainingRows, catalogue);
};
