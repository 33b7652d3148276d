// Keeps text from leaving the program without passing the secret masker. See `src/bootstrap/exits.ts`.
import { expect, expectTypeOf, test } from 'vitest';
import { listRepositoryFiles, readRepositoryFile, stripCommentsAndLiterals } from '../../scripts/sources.ts';
import { withMaskedArguments } from '../../src/bootstrap/exits.ts';
import { createSecretMasker } from '../../src/config/secrets/masker.ts';
import type { ReleaseNote } from '../../src/model/external-note.ts';
import type { TEXT_FIELDS, VERBATIM_FIELDS } from '../../src/model/text-fields.ts';
import type { JobResult } from '../../src/rollout/reconciler/run-to-end.ts';

const codeByFile = listRepositoryFiles('src/**/*.ts').map(
  (file) => [file.slice('src/'.length), stripCommentsAndLiterals(readRepositoryFile(file))] as const,
);

// Before you add a file here, check that its text comes from a masked log, report or outcome.
const EXITS: readonly (readonly [what: string, pattern: RegExp, files: readonly string[]])[] = [
  [
    'prints',
    /\bprocess\.std(?:out|err)\b|\bconsole\.|\} = process;/,
    [
      ...['action/program.ts', 'action/runner/log.ts', 'action/start.ts'],
      ...['cli/init/choose.ts', 'cli/init/kubeconfig.ts', 'cli/live.ts', 'cli/main.ts', 'cli/program.ts'],
      ...['cli/run.ts', 'cli/terminal.ts'],
    ],
  ],
  [
    'writes a file or an output',
    /(?<![.\w])(?:(?:write|append)File(?:Sync)?|createWriteStream|setOutput|saveState|exportVariable)\((?!name:)/,
    [
      ...['action/runner/outputs.ts', 'action/runner/state.ts', 'bootstrap/page/write.ts', 'cli/init/image-step.ts'],
      ...['cli/init/init.ts', 'github/outbox.ts', 'github/reporters.ts', 'system/private-folder.ts'],
    ],
  ],
  [
    'creates a client for GitHub or HTTP',
    /\b(?:createGitHubClient|createHttpClient)\(/,
    ['bootstrap/compose.ts', 'bootstrap/reporting.ts', 'github/resend.ts'],
  ],
  [
    'sends reports',
    /\b(?:createReportingContext|createReporterGroup)\(|\breports\.(?:report|conclude)\(/,
    [
      'action/program.ts',
      'bootstrap/compose.ts',
      'bootstrap/execute.ts',
      'bootstrap/reporting.ts',
      'cli/init/shared.ts',
      'cli/run.ts',
    ],
  ],
  [
    'runs a command, and must mask its outcome',
    /\b(?:runReleaseCommand|runControlCommand|finishInterruptedRun)\(/,
    ['action/program.ts', 'bootstrap/execute.ts'],
  ],
  ['opens the saved state', /\bcreateStateStore\(/, ['bootstrap/compose.ts', 'rollout/state/state-store.ts']],
  [
    'masks text',
    /\bsecrets\.hide\b/,
    [
      ...['action/program.ts', 'bootstrap/execute.ts', 'bootstrap/exits.ts', 'bootstrap/read-history.ts'],
      ...['cli/run-subcommand.ts', 'commands/dispatch.ts', 'config/secrets/masker.ts'],
    ],
  ],
];

test.each(EXITS)('no new file %s', (_, pattern, files) => {
  expect(codeByFile.flatMap(([file, code]) => (pattern.test(code) ? [file] : [])).sort()).toEqual(files);
});

test('masks the arguments of any function that an exit has', () => {
  const secrets = createSecretMasker();
  secrets.addCredentials(['walrus']);
  const exit = withMaskedArguments({ unset: null, nested: { echo: (...values: unknown[]) => values } }, secrets);

  expect(exit.nested.echo('a walrus', { text: 'a walrus' }, 1)).toEqual(['a ***', { text: 'a ***' }, 1]);
});

type SkippedField = (typeof VERBATIM_FIELDS)[number] | 'members';

/** Lists the fields that hold a string, as `text` if it can be any string, and otherwise as `enum`. */
type StringFields<Value, Field = never> = Value extends string
  ? string extends Value
    ? { text: Field; enum: never }
    : { text: never; enum: Field }
  : Value extends readonly (infer Item)[]
    ? StringFields<Item, Field>
    : Value extends object
      ? {
          [Key in keyof Value]-?: Key extends SkippedField
            ? never
            : StringFields<Value[Key], string extends Key ? Field : Key>;
        }[keyof Value]
      : never;
type Fields = StringFields<JobResult | ReleaseNote>;

/** These fields hold names, ids or the user's configuration, and never a message from another program. */
type IdentifierField =
  | ('actor' | 'aliases' | 'allow' | 'allowedBy' | 'apiVersion' | 'appProtocol' | 'approvers' | 'beside')
  | ('by' | 'canaryHistogram' | 'changed' | 'changedBy' | 'cluster' | 'clusters' | 'commit' | 'container')
  | ('copy' | 'countName' | 'deployment' | 'deployments' | 'digest' | 'done' | 'end' | 'ends')
  | ('environment' | 'failure' | 'failures' | 'fields' | 'file' | 'group' | 'histogram' | 'how')
  | ('id' | 'image' | 'imageIds' | 'images' | 'isEmpty' | 'key' | 'keyOwner' | 'kind')
  | ('labels' | 'limit' | 'mark' | 'max' | 'metric' | 'metrics' | 'min' | 'name')
  | ('namespace' | 'object' | 'open' | 'path' | 'platform' | 'plural' | 'pod' | 'podLabel' | 'protocol')
  | ('query' | 'raw' | 'release' | 'replicaLabels' | 'repository' | 'requests' | 'role' | 'rolloutId')
  | ('route' | 'routeLabels' | 'routes' | 'rule' | 'runUrl' | 'server' | 'service' | 'services')
  | ('source' | 'state' | 'statusLabel' | 'step' | 'targetPort' | 'template' | 'told' | 'trigger')
  | ('uid' | 'undoes' | 'unit' | 'url' | 'value' | 'version' | 'watchdogRole' | 'where')
  | ('earlierRecords' | 'workflow');

// The compiler checks this test. If it names a field, add that field to `TEXT_FIELDS` or to `IdentifierField`.
test('every string in an outcome or a saved state is a text or an identifier, and no enum is masked', () => {
  const unclassifiedFields: Record<Exclude<Fields['text'], keyof typeof TEXT_FIELDS | IdentifierField>, never> = {};
  const maskedEnums: Record<Extract<Fields['enum'], keyof typeof TEXT_FIELDS>, never> = {};

  expectTypeOf(unclassifiedFields).toEqualTypeOf(maskedEnums);
});
