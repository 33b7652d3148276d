// Describes what a team does to one application over time. A history is plain data, so it can be drawn or written.
import { type AppLayout, type AppVersion, PLAIN_VERSION } from './application.ts';
import type { HandEditName } from './hand-edits.ts';

export const TEAM_TOOLS = ['kubectl', 'helm-3', 'server-side', 'helm-4'] as const;

/** The tool with which a team deploys when it does not use the action. */
export type TeamTool = (typeof TEAM_TOOLS)[number];

/** The runner is lost right after the API server has processed this write. A pattern matches `METHOD kind/name`. */
export type KillPoint = number | RegExp;

export type ReleaseEnding =
  | { readonly kind: 'promoted' | 'analysed' | 'bad' | 'aborted' }
  /** With the recovery `none`, the next step meets the orphaned rollout. */
  | { readonly kind: 'killed'; readonly at: KillPoint; readonly recovery: 'sweep' | 'abort' | 're-run' | 'none' };

/** A release with `helm` if the team has a chart, and with `apply` otherwise. */
export interface FilesRelease {
  readonly kind: 'release';
  readonly version: AppVersion;
  readonly ending: ReleaseEnding;
  readonly prune?: boolean;
  /** The `deployment` input, if it is not the list of all services. */
  readonly deployment?: string;
}

export interface ImageRelease {
  readonly kind: 'image';
  readonly tag: string;
  readonly followers: boolean;
  readonly ending: ReleaseEnding;
}

export interface Rollback {
  readonly kind: 'rollback';
  readonly analysed?: boolean;
  /** True if the step has the `helm` input even though the last release did not use Helm. */
  readonly namesChart?: boolean;
  /** A re-run is another attempt of the same job. A new run is started only if the rollback is visibly incomplete. */
  readonly kill?: { readonly at: KillPoint; readonly sweep: boolean; readonly again: 're-run' | 'new-run' };
}

/** A version with a fault goes live. The team tries a fast rollback, or releases the corrected files at once. */
export interface Incident {
  readonly kind: 'incident';
  readonly version: AppVersion;
  readonly by: 'action' | 'team';
  readonly wayOut: 'rollback' | 'fix';
}

export type HistoryStep =
  | Incident
  | FilesRelease
  | ImageRelease
  | Rollback
  | { readonly kind: 'team-deploy'; readonly version: AppVersion }
  | { readonly kind: 'set-image'; readonly tag: string }
  | { readonly kind: 'edit'; readonly edit: HandEditName };

export interface History {
  /** The seed, or the name of a written history. `--only` takes it. */
  readonly name: string;
  readonly tool: TeamTool;
  readonly layout: AppLayout;
  readonly installed: AppVersion;
  readonly steps: readonly HistoryStep[];
}

export const isHelmTool = (tool: TeamTool): boolean => tool.startsWith('helm');

const formatFields = (fields: object): string =>
  Object.entries(fields)
    .map(
      ([name, value]) => `${name}=${JSON.stringify(value, (_, item) => (item instanceof RegExp ? `${item}` : item))}`,
    )
    .join(' ')
    .replaceAll('"', '');

const selectChangedFields = (version: AppVersion, previous: AppVersion): object =>
  Object.fromEntries(
    Object.entries(version).filter(
      ([name, value]) => JSON.stringify(value) !== JSON.stringify(previous[name as keyof AppVersion]),
    ),
  );

/** Returns one line for the installation and one for each step. A version is shown as its changes to the files. */
export const describeHistory = ({ tool, layout, installed, steps }: History): readonly string[] => {
  const version = selectChangedFields(installed, PLAIN_VERSION);
  const lines = [`0. install with ${tool} ${formatFields({ ...layout, version })}`];
  let files = installed;
  for (const [index, { kind, ...fields }] of steps.entries()) {
    const changes = 'version' in fields ? { version: selectChangedFields(fields.version, files) } : {};
    if ('version' in fields) files = fields.version;
    lines.push(`${index + 1}. ${kind} ${formatFields({ ...fields, ...changes })}`);
  }
  return lines;
};
