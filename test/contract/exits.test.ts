// Keeps text from leaving the program without passing the secret masker. See `src/front-ends/bootstrap/exits.ts`.
import { expect, expectTypeOf, test } from 'vitest';
import { listRepositoryFiles, readRepositoryFile, stripCommentsAndLiterals } from '../../scripts/sources.ts';
import type { ReleaseNote } from '../../src/base/model/controller-note.ts';
import type { JobResult } from '../../src/base/model/outcome.ts';
import type { TEXT_FIELDS, VERBATIM_FIELDS } from '../../src/base/model/text-fields.ts';
import { createSecretMasker } from '../../src/config/secrets/masker.ts';
import { withMaskedArguments } from '../../src/front-ends/bootstrap/exits.ts';

const codeByFile = listRepositoryFiles('src/**/*.ts').map(
  (file) => [file.slice('src/'.length), stripCommentsAndLiterals(readRepositoryFile(file))] as const,
);

// Before you add a file here, check that its text comes from a masked log, report or outcome.
const EXITS: readonly (readonly [what: string, pattern: RegExp, files: readonly string[]])[] = [
  [
    'prints',
    /\bprocess\.std(?:out|err)\b|\bconsole\.|\} = process;/,
    [
      'front-ends/action/program.ts',
      'front-ends/action/runner/log.ts',
      'front-ends/action/start.ts',
      'front-ends/cli/init/choose.ts',
      'front-ends/cli/init/kubeconfig.ts',
      'front-ends/cli/live.ts',
      'front-ends/cli.ts',
      'front-ends/cli/program.ts',
      'front-ends/cli/run.ts',
      'front-ends/cli/terminal.ts',
    ],
  ],
  [
    'writes a file or an output',
    /(?<![.\w])(?:(?:write|append)File(?:Sync)?|createWriteStream|setOutput|saveState|exportVariable)\((?!name:)/,
    [
      'front-ends/action/runner/outputs.ts',
      'front-ends/action/runner/state.ts',
      'front-ends/bootstrap/page/write.ts',
      'front-ends/cli/init/image-step.ts',
      'front-ends/cli/init/init.ts',
      'adapters/github/step-files.ts',
      'adapters/github/reporters.ts',
      'adapters/system/private-folder.ts',
    ],
  ],
  [
    'creates a client for GitHub or HTTP',
    /\b(?:createGitHubClient|createHttpClient)\(/,
    ['front-ends/bootstrap/compose.ts', 'front-ends/bootstrap/reporting.ts', 'adapters/github/resend.ts'],
  ],
  [
    'sends reports',
    /\b(?:createReportingContext|createReporterGroup)\(|\breporterGroup\.(?:report|conclude)\(/,
    [
      'front-ends/action/program.ts',
      'front-ends/bootstrap/compose.ts',
      'front-ends/bootstrap/execute.ts',
      'front-ends/bootstrap/reporting.ts',
      'front-ends/cli/init/shared.ts',
      'front-ends/cli/run.ts',
    ],
  ],
  [
    'runs a command, and must mask its outcome',
    /\b(?:runReleaseCommand|runControlCommand|finishInterruptedRun)\(/,
    ['front-ends/action/program.ts', 'front-ends/bootstrap/execute.ts'],
  ],
  [
    'opens the saved state',
    /\bcreateStateStore\(/,
    ['front-ends/bootstrap/compose.ts', 'adapters/state/state-store.ts'],
  ],
  [
    'masks text',
    /\bsecrets\.hide\b/,
    [
      'front-ends/action/program.ts',
      'front-ends/bootstrap/execute.ts',
      'front-ends/bootstrap/exits.ts',
      'front-ends/bootstrap/read-history.ts',
      'front-ends/cli/run-subcommand.ts',
      'releases/commands/dispatch.ts',
      'config/secrets/masker.ts',
    ],
  ],
];

test.each(EXITS)('no new file %s', (_, pattern, files) => {
  expect(codeByFile.flatMap(([file, code]) => (pattern.test(code) ? [file] : [])).sort()).toEqual(files.toSorted());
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
  | ('actor' | 'aliases' | 'allow' | 'allowedBy' | 'annotationValue' | 'apiVersion' | 'appProtocol' | 'approvers')
  | ('by' | 'bypassingObjects' | 'canaryHistogram' | 'cluster' | 'clusters' | 'commit' | 'container' | 'copy')
  | ('countKind' | 'currentWindow' | 'deployment' | 'deployments' | 'digest' | 'environment' | 'failure')
  | ('failures' | 'file' | 'finishedTasks' | 'group' | 'histogram' | 'id' | 'idempotencyKey' | 'image')
  | ('imageIdAliases' | 'imageIds' | 'images' | 'isEmpty' | 'key' | 'kind' | 'labels')
  | ('lastTerminationReason' | 'max' | 'metric' | 'metrics' | 'min' | 'name' | 'namespace' | 'object')
  | ('path' | 'platform' | 'plural' | 'pod' | 'podLabel' | 'protocol' | 'query' | 'rbacRoleYaml')
  | ('correction' | 'scopeQuery' | 'canary' | 'stable')
  | ('readinessChangedAt' | 'release' | 'replicaLabels' | 'reportedFingerprint' | 'repository' | 'requests')
  | ('restartFreeHash' | 'role' | 'rolloutId' | 'route' | 'routeChangedBy' | 'routeLabels' | 'routes' | 'rule')
  | ('runUrl' | 'sender' | 'server' | 'service' | 'services' | 'source' | 'staleRollbackRecords' | 'startFailure')
  | ('state' | 'statusLabel' | 'step' | 'targetPort' | 'template' | 'templateHash' | 'terminationReasons')
  | ('trigger' | 'uid' | 'undoneDigest' | 'unit' | 'url' | 'value' | 'version' | 'watchdogRbacYaml' | 'where')
  | ('workflow' | 'writtenPaths' | 'busiestRoutes' | 'listedRoutes' | 'location' | 'memoryLimit')
  | 'unusedAllowEntry'
  | ('avoidedNode' | 'node' | 'nodeName' | 'ignoredPaths' | 'newDeployments' | 'untestedServices' | 'grpcStatusLabel');

// The compiler checks this test. If it names a field, add that field to `TEXT_FIELDS` or to `IdentifierField`.
test('every string in an outcome or a saved state is a text or an identifier, and no enum is masked', () => {
  const unclassifiedFields: Record<Exclude<Fields['text'], keyof typeof TEXT_FIELDS | IdentifierField>, never> = {};
  const maskedEnums: Record<Extract<Fields['enum'], keyof typeof TEXT_FIELDS>, never> = {};

  expectTypeOf(unclassifiedFields).toEqualTypeOf(maskedEnums);
});
