import type { ConfigFile } from '../config/file.ts';
import { problem } from '../util/units.ts';
import { fromRollout } from './argo/rollout.ts';
import { fromCanary } from './flagger/canary.ts';
import { providerOf } from './flagger/provider.ts';
import { fromWorkflow } from './k8s-deploy.ts';
import { fromKruise } from './kruise.ts';
import { leaveArgo } from './leave/argo.ts';
import { leaveFlagger } from './leave/flagger.ts';
import type { Leaving } from './leave/order.ts';
import { filesOf } from './print/files.ts';
import { keysOf, settle } from './print/settle.ts';
import { keyOf, partsOf, placeOf, type Source, specOf, titleOf, wholeOf } from './read/field.ts';
import {
  CANARY,
  EXPERIMENT,
  isA,
  KRUISE_ROLLOUT,
  NAMED_KINDS,
  type Read,
  ROLLOUT,
  type Skipped,
  WORKFLOW,
} from './read/sources.ts';
import type { Release, World } from './release.ts';
import { type Row, unaccounted } from './row.ts';

export interface MigrationRequest {
  /** null: all. */
  readonly deployment: string | null;
  readonly namespace: string | null;
  /** The value of `uses:`. */
  readonly action: string;
  readonly catalogue: World['catalogue'];
}

export interface Found extends Read {
  /** By namespace, the resources that an order depends on and that could not be listed. */
  readonly unlisted?: ReadonlyMap<string, readonly string[]>;
}

export interface Migration extends Release {
  readonly name: string;
  /** Empty if it cannot be converted. Its rows say why. */
  readonly files: readonly ConfigFile[];
  /** What each release with these files will warn of. */
  readonly warnings: readonly string[];
  /** null: the source is not the cluster, or there is no controller to remove. */
  readonly leaving: Leaving | null;
}

export interface Translation {
  readonly migrations: readonly Migration[];
  readonly skipped: readonly Skipped[];
}

const releasesOf = (source: Source, world: World): readonly Release[] => {
  if (isA(source, CANARY)) return [fromCanary(source, world)];
  if (isA(source, ROLLOUT)) return [fromRollout(source, world)];
  if (isA(source, KRUISE_ROLLOUT)) return [fromKruise(source, world)];
  return source.type === WORKFLOW ? fromWorkflow(source, world) : [];
};

const NO_SETTINGS = ['apiVersion', 'kind', 'metadata', 'status'];

/** With a row for every field of every object that has a part in the release. */
const complete = (rows: readonly Row[]): readonly Row[] => [
  ...rows,
  ...[...new Set(rows.map(({ field }) => field.source))]
    .filter(({ type }) => type !== WORKFLOW)
    .flatMap((source) => partsOf(wholeOf(source)))
    .filter((field) => !NO_SETTINGS.includes(keyOf(field)))
    .flatMap((field) => unaccounted(field, rows)),
];

const leavingOf = (source: Source, world: World, { unlisted }: Found): Leaving | null => {
  if (source.file !== null || !isA(source, CANARY, ROLLOUT)) return null;
  const missing = unlisted?.get(source.namespace ?? '') ?? [];
  if (missing.length > 0)
    return problem(
      `The cutover depends on resources that could not be listed: ${missing.map((one) => `\`${one}\``).join(', ')}. Grant \`list\` on them, then rerun \`migrate\`.`,
    );
  const here = { ...world, sources: world.sources.filter(({ namespace }) => namespace === source.namespace) };
  return isA(source, CANARY)
    ? leaveFlagger(source, here, providerOf(specOf(source), world.sources))
    : leaveArgo(source, here);
};

const whyUnused = (source: Source): string | null => {
  if (isA(source, ...NAMED_KINDS)) return 'is not used by any converted release';
  if (isA(source, EXPERIMENT)) return 'is not supported. Every step compares the canary with stable instead';
  return /^(?:Canary|Rollout)\b/.test(source.type)
    ? `is a \`${source.type}\`, which is not from a supported API group`
    : null;
};

const unused = (sources: readonly Source[], releases: readonly Release[]): readonly Skipped[] => {
  const used = new Set(releases.flatMap(({ rows }) => rows.map(({ field }) => field.source)));
  return sources.flatMap((source) => {
    const why = used.has(source) ? null : whyUnused(source);
    return why === null ? [] : [{ place: placeOf(wholeOf(source)), why: `\`${titleOf(source)}\` ${why}` }];
  });
};

const nameOf = ({ rows, field }: Release): string =>
  String(keysOf(rows).config['deployment'] ?? field.source.name).replace(/^ksvc\//, '') || 'app';

const isRequested = (release: Release, { deployment, namespace }: MigrationRequest): boolean => {
  const { source } = release.field;
  const isHere = namespace === null || (source.namespace ?? namespace) === namespace;
  return isHere && (deployment === null || [nameOf(release), source.name].includes(deployment));
};

/** Each release that was found, as files that our own checks accept. */
export const translate = (found: Found, request: MigrationRequest): Translation => {
  const world = { sources: found.sources, catalogue: request.catalogue };
  const all = found.sources.flatMap((source) => releasesOf(source, world));
  const settled = all
    .filter((one) => isRequested(one, request))
    .map((one) => ({ ...one, name: nameOf(one), ...settle(one.rows, request.catalogue) }));
  const whole = settled.filter(({ keys }) => keys !== null);
  const migrations = settled.map((one): Migration => {
    const { keys, rows, name, ...rest } = one;
    if (keys === null)
      return { ...rest, name, rows: rows.filter(({ fate }) => fate !== 'carried'), files: [], leaving: null };
    const nth = whole.filter((other) => other.name === name).indexOf(one) + 1;
    const naming = { name: nth === 1 ? name : `${name}_${nth}`, isAlone: whole.length === 1, action: request.action };
    return {
      ...rest,
      name,
      rows: complete(rows),
      files: filesOf(
        keys.config,
        keys.inputs,
        naming,
        rows.some((row) => row.isFastRollback),
      ),
      leaving: leavingOf(one.field.source, world, found),
    };
  });
  return {
    migrations,
    skipped: [...found.skipped, ...(request.deployment === null ? unused(found.sources, all) : [])],
  };
};
