export const id = 106;
export const ids = [106];
export const modules = {

/***/ 98106:
/***/ ((__unused_webpack___webpack_module__, __webpack_exports__, __webpack_require__) => {

// ESM COMPAT FLAG
__webpack_require__.r(__webpack_exports__);

// EXPORTS
__webpack_require__.d(__webpack_exports__, {
  runMigrateStep: () => (/* binding */ runMigrateStep)
});

// EXTERNAL MODULE: ./lib/adapters/github/reporters.js + 1 modules
var reporters = __webpack_require__(27984);
// EXTERNAL MODULE: ./lib/adapters/system/clock.js
var clock = __webpack_require__(26302);
// EXTERNAL MODULE: ./node_modules/markdown-table/index.js
var markdown_table = __webpack_require__(735);
// EXTERNAL MODULE: ./lib/base/util/redact.js
var redact = __webpack_require__(55189);
// EXTERNAL MODULE: ./lib/config/text/credentials.js
var credentials = __webpack_require__(99118);
// EXTERNAL MODULE: ./lib/report/document.js
var report_document = __webpack_require__(71509);
// EXTERNAL MODULE: ./lib/report/escape.js
var report_escape = __webpack_require__(72527);
// EXTERNAL MODULE: ./lib/report/inline.js
var inline = __webpack_require__(58849);
// EXTERNAL MODULE: ./lib/base/kube/objects.js
var objects = __webpack_require__(22335);
// EXTERNAL MODULE: ./lib/base/kube/owner.js
var kube_owner = __webpack_require__(26672);
// EXTERNAL MODULE: ./lib/base/util/quote.js
var quote = __webpack_require__(91650);
// EXTERNAL MODULE: ./lib/base/util/shape.js
var shape = __webpack_require__(71183);
// EXTERNAL MODULE: ./lib/config/text/durations.js
var durations = __webpack_require__(88001);
// EXTERNAL MODULE: ./lib/config/text/words.js
var words = __webpack_require__(23281);
;// CONCATENATED MODULE: ./lib/migrate/read/field.js



/**
 * A field of a source object, with its path. The field need not exist, in which case `value` is undefined. A method
 * that is given a `path` reads the nested field at that path instead.
 */
class SourceField {
    source;
    path;
    value;
    constructor(source, path, value) {
        this.source = source;
        this.path = path;
        this.value = value;
    }
    get key() {
        return String(this.path.at(-1) ?? '');
    }
    get(...path) {
        return new SourceField(this.source, [...this.path, ...path], path.reduce(getChildValue, this.value));
    }
    isSet(...path) {
        const { value } = this.get(...path);
        return value !== undefined && value !== null;
    }
    /** Lists the items of a list. Any other value has none. */
    items(...path) {
        return (0,shape/* asArray */._j)(this.get(...path).value).map((_, index) => this.get(...path, index));
    }
    /** Lists the fields of a map, or the items of a list. */
    children(...path) {
        const field = this.get(...path);
        return (0,shape/* isRecord */.u4)(field.value) ? Object.keys(field.value).map((key) => field.get(key)) : field.items();
    }
    /** Returns a scalar field as trimmed text, or an empty string if the field is missing or not a scalar. */
    text(...path) {
        const { value } = this.get(...path);
        return ['string', 'number', 'boolean'].includes(typeof value) ? String(value).trim() : '';
    }
    number(...path) {
        return parseFiniteNumber(this.text(...path));
    }
    /** `yes` and `on` also count as true, because kubectl reads YAML 1.1. */
    isTrue(...path) {
        return /^(?:true|yes|on)$/i.test(this.text(...path));
    }
    duration(...path) {
        return parseDurationOrSeconds(this.text(...path));
    }
    formatPath() {
        return this.path.reduce(words/* appendKeyPath */.nO, '');
    }
    /**
     * Formats the field's position, such as `k8s/canary.yaml:14`. An object from the cluster has no line numbers, so its
     * kind and name are used.
     */
    formatLocation() {
        const { source, path } = this;
        return source.file === null ? formatSourceName(source) : `${source.file}:${source.findLine(path) ?? 1}`;
    }
}
const getRootField = (source) => new SourceField(source, [], source.content);
const getSpecField = (source) => getRootField(source).get('spec');
const getChildValue = (value, key) => typeof key === 'number' ? (0,shape/* asArray */._j)(value)[key] : getOwnProperty((0,shape/* asRecord */.qY)(value), key);
/** Ignores inherited properties, because the key comes from user input and could be `constructor`. */
const getOwnProperty = (table, key) => Object.hasOwn(table, key) ? table[key] : undefined;
const parseFiniteNumber = (text) => text.trim() !== '' && Number.isFinite(Number(text)) ? Number(text) : null;
/** A number without a unit means seconds, as it does in the resources that `migrate` reads. */
const parseDurationOrSeconds = (text) => {
    const duration = (0,durations/* parseDurationInput */.ew)(/^\d+$/.test(text) ? `${text}s` : text, 0, Number.MAX_SAFE_INTEGER);
    return duration.ok ? duration.value : null;
};
/** Formats an object's kind, namespace and name, such as `Canary shop/checkout`. */
const formatSourceName = ({ groupKind, namespace, name }) => `${groupKind.split('.')[0]} ${namespace === null ? '' : `${namespace}/`}${name}`;

// EXTERNAL MODULE: ./lib/base/kube/manifests/lists.js
var lists = __webpack_require__(11479);
// EXTERNAL MODULE: ./lib/base/kube/manifests/read.js + 6 modules
var read = __webpack_require__(26655);
// EXTERNAL MODULE: ./lib/base/kube/manifests/split.js
var split = __webpack_require__(90418);
// EXTERNAL MODULE: ./lib/base/util/units.js
var units = __webpack_require__(83653);
// EXTERNAL MODULE: ./lib/config/text/tree.js
var text_tree = __webpack_require__(6266);
;// CONCATENATED MODULE: ./lib/migrate/read/sources.js








const defineFlaggerKind = (kind, plural) => ({
    apiVersion: 'flagger.app/v1beta1',
    kind,
    plural,
});
const defineArgoKind = (kind, plural) => ({
    apiVersion: 'argoproj.io/v1alpha1',
    kind,
    plural,
});
const FLAGGER_CANARY_KIND = defineFlaggerKind('Canary', 'canaries');
const METRIC_TEMPLATE_KIND = defineFlaggerKind('MetricTemplate', 'metrictemplates');
const ALERT_PROVIDER_KIND = defineFlaggerKind('AlertProvider', 'alertproviders');
const ARGO_ROLLOUT_KIND = defineArgoKind('Rollout', 'rollouts');
const ANALYSIS_TEMPLATE_KIND = defineArgoKind('AnalysisTemplate', 'analysistemplates');
const CLUSTER_ANALYSIS_TEMPLATE_KIND = defineArgoKind('ClusterAnalysisTemplate', 'clusteranalysistemplates');
const ARGO_EXPERIMENT_KIND = defineArgoKind('Experiment', 'experiments');
const KRUISE_ROLLOUT_KIND = { ...ARGO_ROLLOUT_KIND, apiVersion: 'rollouts.kruise.io/v1beta1' };
const DESTINATION_RULE = {
    apiVersion: 'networking.istio.io/v1',
    kind: 'DestinationRule',
    plural: 'destinationrules',
};
/** Each object of these kinds defines how one workload is released. */
const RELEASE_KINDS = [FLAGGER_CANARY_KIND, ARGO_ROLLOUT_KIND, KRUISE_ROLLOUT_KIND];
/** Objects of these kinds are converted only if a Canary or a Rollout refers to them. */
const REFERENCED_KINDS = [
    METRIC_TEMPLATE_KIND,
    ALERT_PROVIDER_KIND,
    ANALYSIS_TEMPLATE_KIND,
    CLUSTER_ANALYSIS_TEMPLATE_KIND,
];
const WORKFLOW_SOURCE_TYPE = 'Workflow';
const formatKindWithGroup = (type) => (0,objects/* getApiGroup */.Ev)(type) === '' ? type.kind : `${type.kind}.${(0,objects/* getApiGroup */.Ev)(type)}`;
const CONVERTIBLE_SOURCE_PATTERN = /\bkind["']?\s*:\s*["']?(?:Canary|MetricTemplate|AlertProvider|Rollout|(?:Cluster)?AnalysisTemplate|Experiment)\b|azure\/k8s-deploy@/i;
/** Deployments and HelmReleases are read too, because they provide the image and the Flagger controller's settings. */
const SUPPORTING_KIND_PATTERN = /\bkind["']?\s*:\s*["']?(?:Deployment|HelmRelease)\b/;
/**
 * Matches a CustomResourceDefinition, so that `migrate` does not parse it. The CRDs of Flagger and Argo Rollouts are
 * long, and mention the kinds that `migrate` searches for.
 */
const CRD_PATTERN = /^kind: *CustomResourceDefinition/m;
/**
 * Detects an unrendered Helm template by expressions such as `.Values` or `include`. Double braces alone are not
 * enough, because metric queries and annotations also contain them.
 */
const HELM_TEMPLATE_PATTERN = /\{\{[^{}\n]*\.(?:Values|Release|Chart)\b|\{\{-? *include /;
const WORKFLOW_KEY_PATTERN = /^["']?(?:jobs|runs)["']?\s*:/m;
const RENDER_TEMPLATE_ADVICE = 'This is a template. Render it first, for example with `helm template`, and pass the output in `from`';
const mayContainMigrationSource = (text) => CONVERTIBLE_SOURCE_PATTERN.test(text) || SUPPORTING_KIND_PATTERN.test(text);
const createSourceObject = (content, file = null, findLine = () => null) => {
    const { apiVersion, kind, metadata, jobs, runs } = (0,shape/* asRecord */.qY)(content);
    const { name, generateName, namespace } = (0,shape/* asRecord */.qY)(metadata);
    const type = formatKindWithGroup({ apiVersion: (0,shape/* asString */.oJ)(apiVersion) ?? '', kind: (0,shape/* asString */.oJ)(kind) ?? '' });
    return {
        groupKind: kind === undefined && (jobs ?? runs) !== undefined ? WORKFLOW_SOURCE_TYPE : type,
        name: (0,shape/* asString */.oJ)(name) ?? (0,shape/* asString */.oJ)(generateName) ?? '',
        namespace: (0,shape/* asString */.oJ)(namespace) || null,
        file,
        content,
        findLine,
    };
};
/** Returns the line of a field's key instead of its value, which may begin on a later line. */
const findKeyLineNumber = (tree, [head, ...rest], line) => {
    if (head === undefined || tree.kind === 'scalar')
        return line;
    const entry = tree.kind === 'map' ? (0,text_tree/* findMapEntry */._E)(tree, String(head)) : null;
    const child = tree.kind === 'list' ? tree.items[Number(head)] : entry?.value;
    return child === undefined ? line : findKeyLineNumber(child, rest, (entry ?? child).place.line ?? line);
};
/** GitHub reads workflows as YAML 1.2, in which the key `on` is a string and not a boolean. */
const parseWorkflowDocument = (file, text) => {
    const { tree, issues } = (0,text_tree/* parseYaml */.hN)(file, text, '');
    const [issue] = issues;
    if (issue !== undefined)
        return (0,units/* problem */.CC)({ line: issue.position.line ?? 1, reason: issue.message });
    if (tree === null)
        return (0,units.ok)({ content: null, findLine: () => 1 });
    return (0,units.ok)({ content: (0,text_tree/* toPlainData */.C6)(tree), findLine: (path) => findKeyLineNumber(tree, path, tree.place.line ?? 1) });
};
/**
 * Manifests are parsed as kubectl parses them, because Flagger and Argo Rollouts act on the values that kubectl sent.
 */
const parseManifestDocument = (source) => {
    const document = (0,read/* readSingleManifestDocument */.Hh)({ ...source, line: 1 });
    if (!document.ok)
        return (0,units/* problem */.CC)({ line: document.problem.line, reason: `Invalid YAML: ${document.problem.message}` });
    return (0,units.ok)({ content: document.value.value, findLine: (path) => document.value.locate(path, 'key').line });
};
const parseMigrationSourcesFromYamlDocument = (file, source) => {
    const { text } = source;
    const lineOffset = source.line - 1;
    const uncommentedText = text.replace(/^[ \t]*#.*$/gm, '');
    const skip = (line, reason) => ({
        sources: [],
        skipped: CONVERTIBLE_SOURCE_PATTERN.test(uncommentedText)
            ? [{ location: `${file}:${lineOffset + line}`, reason }]
            : [],
    });
    if (!mayContainMigrationSource(uncommentedText) || CRD_PATTERN.test(uncommentedText))
        return { sources: [], skipped: [] };
    if (HELM_TEMPLATE_PATTERN.test(uncommentedText))
        return skip(uncommentedText.slice(0, uncommentedText.search(HELM_TEMPLATE_PATTERN)).split('\n').length, RENDER_TEMPLATE_ADVICE);
    const parseResult = WORKFLOW_KEY_PATTERN.test(uncommentedText)
        ? parseWorkflowDocument(file, text)
        : parseManifestDocument(source);
    if (!parseResult.ok) {
        const { line, reason: why } = parseResult.problem;
        return skip(line, /\{[{%]/.test(text.split('\n')[line - 1] ?? '') ? RENDER_TEMPLATE_ADVICE : why);
    }
    const { content, findLine } = parseResult.value;
    const sources = (0,lists/* listDocumentObjects */.Q)(content).map((object) => createSourceObject(object.content, file, (path) => lineOffset + findLine([...object.path, ...path])));
    return { sources, skipped: [] };
};
const mergeSourceReadResults = (results) => ({
    sources: results.flatMap(({ sources }) => sources),
    skipped: results.flatMap(({ skipped }) => skipped),
});
/** Parses each YAML document separately, so that an error in an unrelated document does not hide the others. */
const readSourcesFromFile = ({ path, text }) => mergeSourceReadResults((0,split/* splitManifestDocuments */.s)(text).map((document) => parseMigrationSourcesFromYamlDocument(path, document)));
const isSourceOfKind = (source, ...kinds) => kinds.some((kind) => source.groupKind === formatKindWithGroup(kind));
const countSharedPathSegments = ({ file: firstFile }, { file: secondFile }) => {
    const firstSegments = (firstFile ?? '').split('/');
    const secondSegments = (secondFile ?? '').split('/');
    const firstDifference = firstSegments.findIndex((part, index) => part !== secondSegments[index]);
    return firstDifference < 0 ? firstSegments.length : firstDifference;
};
/**
 * Finds the object that `referrer` refers to by kind and name. Several may match, because files often omit the
 * namespace and repeat a name for each environment. An explicit namespace match wins, and then the file nearest to the
 * referrer's.
 */
const findReferencedSource = (sources, referrer, kind, name, namespace = referrer.namespace) => {
    const scoreNamespaceMatch = (candidate) => Number(namespace !== null && candidate.namespace === namespace);
    return (sources
        .filter((candidate) => candidate.name === name && isSourceOfKind(candidate, kind))
        .filter((candidate) => candidate.namespace === null || namespace === null || candidate.namespace === namespace)
        .sort((a, b) => scoreNamespaceMatch(b) - scoreNamespaceMatch(a) ||
        countSharedPathSegments(referrer, b) - countSharedPathSegments(referrer, a))[0] ?? null);
};
const isSourceOwnedBy = (source, owner) => getRootField(source)
    .items('metadata', 'ownerReferences')
    .some((reference) => reference.text('uid') !== '' && reference.text('uid') === getRootField(owner).text('metadata', 'uid'));

;// CONCATENATED MODULE: ./lib/migrate/cutover/script.js





const formatKubectlPrefix = ({ namespace }) => `kubectl -n ${(0,quote/* quoteShellWord */.B)(namespace ?? '')}`;
/**
 * Formats a kubectl command for one object. The object's kind is written with its API group, because a cluster may have
 * several kinds named `Rollout` or `Canary`.
 */
const formatKubectlCommand = (verb, object, ...rest) => [formatKubectlPrefix(object), verb, (0,quote/* quoteShellWord */.B)(`${object.groupKind.toLowerCase()}/${object.name}`), ...rest].join(' ');
/** Builds a command substitution that reads these fields from the object when the script runs. */
const formatKubectlGetSubstitution = (object, ...paths) => `$(${formatKubectlCommand('get', object, '-o', `jsonpath='${paths.map((path) => `{.${path}}`).join(' ')}'`)})`;
const formatKubectlPatch = (object, body) => formatKubectlCommand('patch', object, `--type=${Array.isArray(body) ? 'json' : 'merge'}`, '-p', (0,quote/* quoteShellWord */.B)(JSON.stringify(body)));
/**
 * Builds a `kubectl patch` command whose merge patch is in double quotes, so that the shell expands its variables.
 * `json` must not contain text from the cluster, because the shell could run that text as a command.
 */
const formatPatchWithShellVariables = (object, json) => formatKubectlCommand('patch', object, '--type=merge', '-p', `"${json.replaceAll('"', String.raw `\"`)}"`);
/**
 * Builds a command that fails if these fields have changed since they were read. The UID is compared too, which detects
 * a different cluster.
 */
const buildAssertObjectUnchangedCommand = (source, ...paths) => {
    const allPaths = ['metadata.uid', ...paths];
    return `test "${formatKubectlGetSubstitution(source, ...allPaths)}" = ${(0,quote/* quoteShellWord */.B)(allPaths.map((path) => getRootField(source).text(...path.split('.'))).join(' '))}`;
};
const GUARD_STEP_DESCRIPTION = 'Stop if this is a different cluster, or if anything changed since the script was generated.';
/** The script waits 30s for proxies to update, which is the default of the `drain` input. */
const DRAIN_COMMAND = 'sleep 30';
const buildScaleAndWaitCommands = (deployment) => [
    formatKubectlCommand('scale', deployment, '--replicas="$replicas"'),
    formatKubectlCommand('rollout status', deployment, '--timeout=15m'),
];
/** Finds the workload's HPAs and KEDA ScaledObjects. An HPA that KEDA created for a ScaledObject is excluded. */
const findWorkloadAutoscalers = (workload, sources) => sources.filter((source) => isSourceOfKind(source, objects/* HPA_KIND */.TK, objects/* SCALED_OBJECT */.zQ) &&
    getSpecField(source).text('scaleTargetRef', 'name') === workload.name &&
    workload.groupKind.startsWith(`${getSpecField(source).text('scaleTargetRef', 'kind') || 'Deployment'}.`) &&
    getRootField(source).text('metadata', 'ownerReferences', 0, 'kind') !== objects/* SCALED_OBJECT */.zQ.kind);
const KEDA_PAUSED_ANNOTATION = 'autoscaling.keda.sh/paused-replicas';
/**
 * Builds the command that pins an autoscaler to `$replicas` while traffic moves to the Deployment. The new pods are
 * idle at first, so the autoscaler would otherwise scale them down just before the traffic arrives.
 */
const buildPinAutoscalerCommand = (autoscaler) => {
    if (isSourceOfKind(autoscaler, objects/* SCALED_OBJECT */.zQ))
        return formatKubectlCommand('annotate', autoscaler, '--overwrite', `${KEDA_PAUSED_ANNOTATION}="$replicas"`);
    return formatPatchWithShellVariables(autoscaler, '{"spec":{"minReplicas":$replicas,"maxReplicas":$replicas}}');
};
/** Builds the commands that unpin the autoscaler, and give it the replica range of `rangeSource`. */
const buildRestoreAutoscalerCommands = (autoscaler, rangeSource = autoscaler) => {
    const isKeda = isSourceOfKind(autoscaler, objects/* SCALED_OBJECT */.zQ);
    const keys = isKeda ? ['minReplicaCount', 'maxReplicaCount'] : ['minReplicas', 'maxReplicas'];
    const spec = Object.fromEntries(keys.map((key) => [key, getSpecField(rangeSource).number(key)]));
    const commands = [formatKubectlPatch(autoscaler, { spec })];
    if (isKeda)
        commands.push(formatKubectlCommand('annotate', autoscaler, `${KEDA_PAUSED_ANNOTATION}-`));
    return commands;
};
/**
 * Builds the notes that ask the user to suspend GitOps syncing during the migration. A GitOps tool would otherwise
 * recreate the deleted Flagger Canary or Argo Rollout.
 */
const buildSuspendSyncNotes = (sources) => {
    // Each GitOps tool gets one message, which names the first object that the tool manages. The objects are visited in
    // reverse, so that the first overwrites the others.
    const titlesByOwner = new Map();
    for (const source of sources.toReversed()) {
        const owner = (0,kube_owner/* findManagingTool */._0)(source.content, []);
        if (owner !== null)
            titlesByOwner.set((0,kube_owner/* describeManagingTool */.y1)(owner), formatSourceName(source));
    }
    return [...titlesByOwner].map(([owner, title]) => `\`${title}\` is managed by ${owner}. Suspend syncing until your manifests match the cluster after the cutover.`);
};
const renderCutoverScript = ({ steps }) => [
    '#!/bin/sh\nset -eux',
    ...steps
        .filter(({ commands }) => commands.length > 0)
        .map(({ description, commands }, index) => [`# ${index + 1}. ${description}`, ...commands].join('\n')),
].join('\n\n');

;// CONCATENATED MODULE: ./lib/migrate/print/report.js







const SECTION_TITLES = [
    ['by-hand', 'Manual steps'],
    ['lost', 'Not supported'],
    ['changed', 'Changed behaviour'],
];
const WITHOUT_CONTROLLER_NOTES = [
    'A rollout starts from the workflow and lasts as long as its job. Changing the Deployment or a ConfigMap in another way does not start a canary.',
    'Missing data does not count as a failed check. The step waits, and rolls back after `no-data-timeout`.',
    'A bad version is rolled back immediately, not at the next interval.',
    'If the runner dies, the canary keeps its traffic until the watchdog, a sweep or the next run recovers it.',
];
const toMarkdownProse = (message) => (0,inline/* toMarkdown */.l6)((0,inline/* inlineMessage */.NR)(message));
const formatBulletList = (lines) => lines.map((line) => `- ${toMarkdownProse(line)}`).join('\n');
const formatMarkdownTable = (rows) => (0,markdown_table/* markdownTable */.Q)(rows, { alignDelimiters: false });
const needsControllerCutover = ({ tool, files }) => files.length > 0 && ['Flagger', 'Argo Rollouts'].includes(tool);
const formatConversionRowSourceLocation = ({ field }) => `${(0,report_escape/* toMarkdownInlineCode */.li)(field.formatLocation())} ${(0,report_escape/* toMarkdownInlineCode */.li)(field.formatPath().replace(/^spec\./, ''))}`;
/**
 * Groups the migration report's rows of one status by their note, in file order. Fields with the same note share one
 * table row.
 */
const groupConversionRowsByNote = (rows, status) => {
    const locationsWithNotes = new Set(status === 'carried' ? rows.filter((row) => row.status !== status).map(formatConversionRowSourceLocation) : []);
    const sortedRows = rows
        .filter((row) => row.status === status && !locationsWithNotes.has(formatConversionRowSourceLocation(row)))
        .sort((a, b) => a.field.formatLocation().localeCompare(b.field.formatLocation(), 'en', { numeric: true }));
    return [...Map.groupBy(sortedRows, (row) => row.text)].map(([note, noteRows]) => [
        note,
        [...new Set(noteRows.map(formatConversionRowSourceLocation))],
    ]);
};
/**
 * Renders the migration report's rows of one status as a table, or as indented lines for the log. Returns null if there
 * are none.
 */
const renderRowsWithStatus = (rows, status, isForLog) => {
    const groups = groupConversionRowsByNote(rows, status);
    if (groups.length === 0)
        return null;
    if (isForLog)
        return groups.map(([note, places]) => `${places.join('\n')}\n    ${toMarkdownProse(note)}`).join('\n');
    return formatMarkdownTable([
        ['Source', 'Notes'],
        ...groups.map(([note, places]) => [places.join('<br>'), toMarkdownProse(note)]),
    ]);
};
const renderConversionTables = ({ rows }, isForLog) => {
    const blocks = [];
    for (const [status, title] of SECTION_TITLES) {
        const table = renderRowsWithStatus(rows, status, isForLog);
        if (table !== null)
            blocks.push(`#### ${title}`, table);
    }
    if (isForLog)
        return blocks;
    const convertedTable = renderRowsWithStatus(rows, 'carried', isForLog);
    if (convertedTable !== null)
        blocks.push(`<details><summary>Converted</summary>\n\n${convertedTable}\n\n</details>`);
    return blocks;
};
const renderCutoverSection = (migration) => {
    const { cutover, tool } = migration;
    if (!needsControllerCutover(migration))
        return [];
    const title = `#### Cutover from ${tool}`;
    const deletionWarning = `Do not simply delete the ${tool === 'Flagger' ? 'Canary' : 'Rollout'}, because that also deletes the serving pods.`;
    if (cutover === null)
        return [title, `${deletionWarning} Run \`migrate\` with \`from: cluster\` to get a cutover script.`];
    if (!cutover.ok)
        return [title, `⚠️ No cutover script was generated. ${toMarkdownProse(cutover.problem)} ${deletionWarning}`];
    const { manualTasksBefore, manualTasksAfter } = cutover.value;
    return [
        title,
        'Before:',
        formatBulletList([
            'Pause releases, and make sure there is capacity for a second set of pods.',
            ...manualTasksBefore,
        ]),
        'Save this script and run it with `sh`. It stops at the first failing command, and traffic is served at every point. After a failure, fix the cause and continue manually from that line.',
        (0,report_escape/* toMarkdownCodeBlock */.zH)(renderCutoverScript(cutover.value), 'sh'),
        'Afterwards:',
        formatBulletList([...manualTasksAfter, 'Run the workflow, review the plan, then remove `command: plan`.']),
    ];
};
const renderConvertedRelease = (migration, isForLog) => {
    const { name, tool, field, files, warnings } = migration;
    const blocks = [`### ${(0,report_escape/* toMarkdownInlineCode */.li)(name)} from ${tool}, ${(0,report_escape/* toMarkdownInlineCode */.li)(field.formatLocation())}`];
    if (files.length === 0)
        blocks.push('⛔ This release cannot be converted as it is.');
    for (const file of files)
        blocks.push((0,report_escape/* toMarkdownInlineCode */.li)(file.path), (0,report_escape/* toMarkdownCodeBlock */.zH)(file.text, 'yaml'));
    for (const warning of warnings)
        blocks.push(`⚠️ ${toMarkdownProse(warning)}`);
    blocks.push(...renderConversionTables(migration, isForLog), ...renderCutoverSection(migration));
    return blocks.join('\n\n');
};
const formatCountWithNoun = (count, noun) => `${count} ${noun}${count === 1 ? '' : 's'}`;
const formatMigrationHeadline = ({ migrations }) => {
    const convertedReleases = migrations.filter(({ files }) => files.length > 0);
    const manualStepCount = convertedReleases.reduce((sum, { rows }) => sum + groupConversionRowsByNote(rows, 'by-hand').length, 0);
    const countPrefix = convertedReleases.length === migrations.length ? '' : `${convertedReleases.length} of `;
    return `${countPrefix}${formatCountWithNoun(migrations.length, 'release')} converted, with ${formatCountWithNoun(manualStepCount, 'manual step')}. Nothing was changed`;
};
/**
 * Masks credentials in a block of the migration report. The report never quotes credential fields, but a credential may
 * also appear in another field.
 */
const redactCredentials = (block) => (0,redact/* createSecretFragmentRedactor */.dq)((0,credentials/* findCredentialsInText */.Sq)(block))(block);
const renderMigrationReportBlocks = (result, isForLog) => {
    const { migrations, skipped } = result;
    const blocks = [`⚪ **${formatMigrationHeadline(result)}**`];
    for (const migration of migrations)
        blocks.push(renderConvertedRelease(migration, isForLog));
    if (skipped.length > 0) {
        const lines = skipped.map(({ location, reason }) => `- ${(0,report_escape/* toMarkdownInlineCode */.li)(location)}: ${toMarkdownProse(reason)}`);
        blocks.push(`### Not converted\n\n${lines.join('\n')}`);
    }
    if (migrations.some(needsControllerCutover)) {
        blocks.push(`### Without a controller\n\n${formatBulletList(WITHOUT_CONTROLLER_NOTES)}`);
    }
    return blocks.map(redactCredentials);
};
/** Renders as many whole releases as fit into the job summary's size limit. */
const renderMigrationSummary = (result) => {
    const blocks = [];
    let remainingSize = report_document/* SUMMARY_SIZE_LIMIT */.Z6.maximum;
    for (const block of renderMigrationReportBlocks(result, false)) {
        remainingSize -= report_document/* SUMMARY_SIZE_LIMIT */.Z6.measure(block);
        if (remainingSize < 0) {
            blocks.push('⚠️ The rest exceeds the job summary limit and is in the log. Set `deployment` to convert one release.');
            break;
        }
        blocks.push(block);
    }
    return `${blocks.join('\n\n')}\n`;
};
/** Renders the migration report as Markdown without tables, whose rows would be too wide for a console. */
const renderMigrationLog = (result) => renderMigrationReportBlocks(result, true).slice(1).join('\n\n');

// EXTERNAL MODULE: ./lib/report/comment.js + 15 modules
var comment = __webpack_require__(40390);
// EXTERNAL MODULE: ./lib/report/plain-text.js + 1 modules
var plain_text = __webpack_require__(49417);
// EXTERNAL MODULE: ./lib/report/result.js
var result = __webpack_require__(7393);
// EXTERNAL MODULE: external "node:path"
var external_node_path_ = __webpack_require__(76760);
// EXTERNAL MODULE: ./lib/adapters/routers/index.js + 101 modules
var routers = __webpack_require__(38948);
// EXTERNAL MODULE: ./lib/base/findings/position.js
var position = __webpack_require__(36897);
// EXTERNAL MODULE: ./lib/base/model/rejection.js
var rejection = __webpack_require__(40696);
// EXTERNAL MODULE: ./lib/config/read.js + 53 modules
var config_read = __webpack_require__(50458);
// EXTERNAL MODULE: ./lib/config/text/path.js
var text_path = __webpack_require__(29909);
// EXTERNAL MODULE: ./lib/base/kube/refs.js
var refs = __webpack_require__(36025);
;// CONCATENATED MODULE: ./lib/migrate/row.js


const createRowBuilder = (status) => (field, text, addedConfig = {}) => ({ status, field, text: text.replace(/\?\.$/, '?'), addedConfig });
/** Builds rows. The first four functions stand for the four values of `ConversionStatus`. */
const Row = {
    manual: createRowBuilder('by-hand'),
    unsupported: createRowBuilder('lost'),
    changed: createRowBuilder('changed'),
    converted: createRowBuilder('carried'),
    /** Builds the row of a field that became these settings, with their names as its note. */
    config: (field, config) => Row.converted(field, (0,words/* formatBacktickList */.GG)(Object.keys(config)), config),
    remark: (row) => ({ ...row, isRemark: true }),
};
/**
 * Converts a duration field to the setting `key`. For an invalid duration it returns no row, so that the migration
 * report lists the field as unrecognised.
 */
const mapDurationToConfig = (field, key) => {
    const duration = field.duration();
    return duration === null ? [] : [Row.config(field, { [key]: (0,durations/* formatDurationInput */.Y_)(duration) })];
};
const applyFieldMappings = (field, mappings) => mappings.flatMap(([names, buildRow, text]) => names
    .split(' ')
    .map((name) => field.get(...name.split('.')))
    .filter((subfield) => subfield.isSet())
    .map((subfield) => buildRow(subfield, text)));
/** Wraps the text in `${{ }}`, as a GitHub Actions expression. */
const toActionsExpression = (text) => `\${{ ${text} }}`;
const hasPathPrefix = (path, prefix) => prefix.every((key, index) => path[index] === key);
const isFieldEmpty = (field) => field.value === '' || (typeof field.value === 'object' && field.children().length === 0);
/**
 * Adds a row to the migration report for each nested field that has none. This way, fields from newer versions of
 * Flagger or Argo Rollouts are never dropped silently.
 */
const buildUnrecognisedFieldRows = (field, rows) => {
    const coveringRows = rows.filter((row) => row.field.source === field.source && row.isRemark !== true);
    if (coveringRows.some((row) => hasPathPrefix(field.path, row.field.path)))
        return [];
    if (isFieldEmpty(field))
        return [Row.converted(field, 'Empty.')];
    const nestedRows = rows.filter((row) => row.field.source === field.source && hasPathPrefix(row.field.path, field.path));
    const children = field.children();
    if (children.length > 0 && (nestedRows.length > 0 || children.every(isFieldEmpty)))
        return children.flatMap((child) => buildUnrecognisedFieldRows(child, nestedRows));
    return [
        Row.manual(field, 'Not converted, because this field or its value is not recognised here. Check its spelling and indentation.'),
    ];
};

;// CONCATENATED MODULE: ./lib/migrate/alerts.js


const TEAMS_TARGET = ['teams-webhook', 'the URL of a Microsoft Teams workflow'];
/**
 * Maps the alert provider types of Flagger and Argo Rollouts to the action's input, and to a description of its secret.
 */
const TARGETS_BY_PROVIDER = {
    slack: ['slack-webhook', "the channel's incoming webhook URL (or use `slack-token` for one live message)"],
    msteams: TEAMS_TARGET,
    teams: TEAMS_TARGET,
    event: ['events-webhook', "this URL. The payload is a CloudEvent, not Flagger's format"],
};
/**
 * Converts a Flagger or Argo Rollouts alert provider to a notification input. The provider's webhook URL is a secret
 * that `migrate` never reads, so the user must create a repository secret for it.
 */
const convertAlertProvider = (field, type) => {
    const [input, secretDescription] = getOwnProperty(TARGETS_BY_PROVIDER, type) ?? [];
    if (input === undefined)
        return Row.manual(field, 'Send this notification from a step after the release, using the outputs `status` and `reason`.');
    const secret = input.toUpperCase().replace('-', '_');
    return {
        ...Row.manual(field, `Create the secret \`${secret}\` with ${secretDescription}. A release has one such destination, which is also notified of successful rollouts.`),
        addedInputs: { [input]: toActionsExpression(`secrets.${secret}`) },
    };
};

// EXTERNAL MODULE: ./lib/base/kube/image-name.js
var image_name = __webpack_require__(66420);
;// CONCATENATED MODULE: ./lib/migrate/release.js





/** Returns a report row for an unsupported workload kind, or null if the reference is to a Deployment. */
const checkWorkloadKindSupported = (reference) => {
    const kind = reference.text('kind');
    if (kind === '' || kind === 'Deployment')
        return null;
    return Row.unsupported(reference, `Only Deployments and Knative Services are supported, not \`${kind}\`.`);
};
const buildIncompleteObjectRow = (field, missingField) => Row.manual(field, `The object has no ${missingField}. If it is a patch, pass the output of \`kustomize build\` in \`from\`.`);
const IMAGE_REPOSITORY_PATTERN = /^[a-z0-9][\w.:/-]*$/;
/** Builds the `image` input from the pod template's image repository, tagged with the commit SHA. */
const buildImageInputRow = (field, template, name) => {
    const containers = template === null ? [] : template.items('spec', 'containers');
    const mainContainer = containers.find((candidate) => candidate.text('name') === name) ?? containers[0];
    const sourceRepository = mainContainer === undefined ? '' : (0,image_name/* stripImageTagAndDigest */.VL)(mainContainer.text('image'));
    const containerName = mainContainer !== undefined && containers.length > 1 ? mainContainer.text('name') : '';
    const isKnown = IMAGE_REPOSITORY_PATTERN.test(sourceRepository);
    const repository = isKnown ? sourceRepository : `ghcr.io/${toActionsExpression('github.repository')}`;
    const image = `${IMAGE_REPOSITORY_PATTERN.test(containerName) ? `${containerName}=` : ''}${repository}:${toActionsExpression('github.sha')}`;
    const row = isKnown
        ? Row.converted(field, '`image`, tagged with the commit SHA.')
        : Row.manual(field, 'The sources do not name the image. Correct `image` in the workflow.');
    return { ...Row.remark(row), addedInputs: { image } };
};
/**
 * Converts a reference to a Deployment, such as `targetRef` or `workloadRef`, to the `deployment` and `image` inputs.
 */
const convertDeploymentReference = (reference, { sources }, prefix = '') => {
    const name = reference.text('name');
    const deployment = findReferencedSource(sources, reference.source, objects/* DEPLOYMENT */.uH, name);
    return [
        Row.config(reference.get('name'), { deployment: `${prefix}${name}` }),
        ...applyFieldMappings(reference, [['apiVersion kind', Row.converted, '`deployment`']]),
        buildImageInputRow(reference.get('name'), deployment === null ? null : getSpecField(deployment).get('template'), name),
    ];
};
const convertSourceNamespace = (source) => {
    const field = getRootField(source).get('metadata', 'namespace');
    const { namespace } = source;
    // A namespace that contains `{` is not copied into the generated workflow, because GitHub Actions could evaluate it
    // as an expression.
    if (namespace === null || namespace.includes('{'))
        return Row.manual(field, 'The object has no namespace. Add `namespace` to the workflow, unless the kubeconfig context already sets it.');
    return { ...Row.converted(field, '`namespace`'), addedInputs: { namespace } };
};
/** Converts `progressDeadlineSeconds` to `ready-timeout`. Flagger and Argo Rollouts both default to 10 minutes. */
const convertProgressDeadline = (spec) => {
    const deadline = spec.get('progressDeadlineSeconds');
    if (!deadline.isSet())
        return [Row.config(deadline, { 'ready-timeout': '10m' })];
    return mapDurationToConfig(deadline, 'ready-timeout');
};
const buildMissingReferenceRow = (field, kind, name) => Row.manual(field, `Not converted, because the ${kind} \`${name}\` was not found. ${field.source.file === null ? 'Check that it exists and that RBAC allows listing it.' : 'Add its file to `from`, or use `from: cluster`.'}`);
/** Lists the label values in the pod selectors of the source object and of the named Deployment. */
const listSelectorLabelValues = (source, deployment, { sources }) => [source, findReferencedSource(sources, source, objects/* DEPLOYMENT */.uH, deployment) ?? source]
    .flatMap((workload) => getSpecField(workload).children('selector', 'matchLabels'))
    .map((label) => label.text());

;// CONCATENATED MODULE: ./lib/migrate/metrics/connection.js

const IN_CLUSTER_URL_PATTERN = /^(https?):\/\/([a-z0-9-]+)\.([a-z0-9-]+)(\.svc(?:\.[a-z0-9.-]*)?)?(?::(\d+))?(\/[\w./:-]*)?$/;
/**
 * Matches a top-level domain. This distinguishes a public host such as `example.com` from a Service host such as
 * `prometheus.monitoring`.
 */
const TOP_LEVEL_DOMAIN_PATTERN = /^(?:com|net|org|io|local|internal|cloud|[a-z]{2})$/;
/**
 * Converts an in-cluster URL to a `service://` address, and keeps a public URL unchanged. Returns null for a loopback
 * address, a host without a namespace, or a URL with credentials or parameters.
 */
const toRunnerReachableUrl = (address) => {
    const [, scheme, name, namespace = '', svc, port, path = ''] = IN_CLUSTER_URL_PATTERN.exec(address) ?? [];
    if (name === undefined || (svc === undefined && TOP_LEVEL_DOMAIN_PATTERN.test(namespace)))
        return /^https?:\/\/(?!127\.)[\w-]+(?:\.[\w-]+)+(?::\d+)?(?:\/[\w./:-]*)?$/.test(address) ? address : null;
    const service = scheme === 'https' ? `https:${name}:${port ?? 443}` : `${name}:${port ?? 80}`;
    return `service://${namespace}/${service}${path.replace(/\/$/, '')}`;
};
const convertAddress = (field, address = field.text()) => {
    const prometheus = toRunnerReachableUrl(address);
    if (prometheus !== null)
        return Row.config(field, { prometheus });
    const why = /[@?]/.test(address)
        ? 'The URL may contain credentials'
        : 'The sources do not show how a runner can reach Prometheus';
    const text = `${why}. Create the secret \`PROMETHEUS_URL\` with \`https://…\` or \`service://NAMESPACE/NAME:PORT\`.`;
    return { ...Row.manual(field, text), addedInputs: { prometheus: toActionsExpression('secrets.PROMETHEUS_URL') } };
};
const buildHeadersRow = (field) => ({
    ...Row.manual(field, 'Create the secret `PROMETHEUS_HEADERS` with one `Name: value` per line. The API server does not forward `Authorization`, so that header needs an `https://` URL that the runner can reach.'),
    addedInputs: { 'prometheus-headers': toActionsExpression('secrets.PROMETHEUS_HEADERS') },
});
/**
 * Builds the migration report row for a setting that disables TLS verification for Prometheus. This action always
 * verifies certificates.
 */
const convertSkipTls = (field) => {
    if (!field.isSet())
        return [];
    if (!field.isTrue())
        return [Row.converted(field, 'Disabled.')];
    return [Row.manual(field, 'TLS certificates are always verified. Put a private CA in `prometheus-ca`.')];
};

// EXTERNAL MODULE: ./lib/base/promql/scrape-targets.js
var scrape_targets = __webpack_require__(90106);
// EXTERNAL MODULE: ./lib/base/promql/selectors.js
var selectors = __webpack_require__(94607);
// EXTERNAL MODULE: ./lib/base/promql/unsummed-ratios.js
var unsummed_ratios = __webpack_require__(57018);
// EXTERNAL MODULE: ./lib/base/promql/value-range.js
var value_range = __webpack_require__(23848);
// EXTERNAL MODULE: ./lib/base/promql/recognise.js
var recognise = __webpack_require__(7980);
// EXTERNAL MODULE: ./lib/base/promql/tree.js + 4 modules
var tree = __webpack_require__(44472);
// EXTERNAL MODULE: ./lib/config/metrics/syntax.js
var syntax = __webpack_require__(24673);
;// CONCATENATED MODULE: ./lib/migrate/metrics/version-selectors.js



/** These placeholders stand for the pod template hashes, which Argo Rollouts only knows during a rollout. */
const CANARY_HASH_PLACEHOLDER = 'HASH_OF_CANARY';
const STABLE_HASH_PLACEHOLDER = 'HASH_OF_STABLE';
const getSyntaxNodeText = (node, query) => query.slice(node?.from ?? 0, node?.to ?? 0);
const listLabelMatcherNodes = (node) => (0,tree/* listSyntaxNodes */.hF)(node).filter(({ name }) => name === 'UnquotedLabelMatcher');
const parseLabelMatcherNode = (node, query) => {
    const literal = getSyntaxNodeText(node.getChild('StringLiteral'), query);
    const operator = getSyntaxNodeText(node.getChild('MatchOp'), query);
    return {
        label: getSyntaxNodeText(node.firstChild, query),
        operator,
        value: literal.slice(1, -1),
        quoteCharacter: literal.charAt(0),
    };
};
const formatSourceLabelMatcher = ({ label, operator, value, quoteCharacter }) => `${label}${operator}${quoteCharacter}${value}${quoteCharacter}`;
const POD_LABEL_PATTERN = /(?:^|_)pod(?:_name)?$/;
const WORKLOAD_LABEL_PATTERN = /(?:workload|deployment)(?:_name)?$/;
const APP_LABEL_PATTERN = /^(?:(?:k8s_|destination_)?app|application|app_kubernetes_io_(?:name|instance)|job|rollout|destination_canonical_service)$/;
const SERVICE_LABEL_PATTERN = /service|svc|backend|upstream|cluster_name|authority|^kubernetes_name$/;
/** In the metrics of these proxies, the `pod` label identifies the proxy's pod instead of the app's. */
const PROXY_METRIC_PATTERN = /^(?:nginx_ingress|traefik|envoy|haproxy|kong|apisix|skipper|probe)_/;
/**
 * Matches the regex that queries put after a Deployment's name to select its pods, such as `-[0-9a-z]+(-[0-9a-z]+)`.
 */
const POD_SUFFIX_PATTERN = String.raw `-\[[^\]]+\]\+(?:\(-\[[^\]]+\]\+\)|-\[[^\]]+\]\+)`;
/**
 * Replaces a workload's or Service's name in a PromQL label value. Returns null if the name does not occur.
 *
 * The last whole-word occurrence is replaced, because a namespace of the same name may precede it. In a hostname the
 * Service comes first, so the first occurrence is replaced there.
 */
const replaceNameInLabelValue = (value, name, replacement, suffix = '') => {
    if (!/^[a-z0-9.-]+$/.test(name))
        return null;
    const matches = [
        ...value.matchAll(new RegExp(`(?<![a-z0-9{])${name}${suffix}(?![a-z0-9}]|-(?!http|grpc)[a-z])`, 'g')),
    ];
    const match = value.startsWith(`${name}.`) ? matches[0] : matches.at(-1);
    if (match === undefined)
        return null;
    return `${value.slice(0, match.index)}${replacement}${value.slice(match.index + match[0].length)}`;
};
/**
 * True if a PromQL label value starts with the name. For the name `checkout`, `old-checkout` does not count, because it
 * is a different workload. Only an anchor, a wildcard or the namespace that a proxy adds may precede the name.
 */
const labelValueStartsWithName = (value, name) => /^(?:\^|\.\*|\{\{namespace\}\}-)?@/.test(replaceNameInLabelValue(value, name, '@') ?? '');
const buildPodLabelMatcher = (metric) => {
    if (PROXY_METRIC_PATTERN.test(metric))
        return null;
    return metric.startsWith('istio_') ? 'destination_workload="{{deployment}}"' : 'pod=~"{{pods}}"';
};
/**
 * True if a wildcard follows a placeholder in a label value, as in `{{service}}.*`. For stable, that becomes
 * `checkout.*`, which also matches `checkout-canary`.
 */
const hasWildcardAfterPlaceholder = (value) => /\}\}-?\.[*+]/.test(value);
const rewriteServiceMatcher = (matcher, metric, names) => {
    const [value] = names.services
        .filter((name) => PROXY_METRIC_PATTERN.test(metric) || labelValueStartsWithName(matcher.value, name))
        .toSorted((a, b) => b.length - a.length)
        .flatMap((name) => replaceNameInLabelValue(matcher.value, name, '{{service}}') ?? []);
    // ingress-nginx counts the canary's requests under stable's Service, so a matcher on the Service's name cannot
    // distinguish the two versions.
    if (value === undefined || metric.startsWith('nginx_ingress'))
        return null;
    const isRouterLabel = PROXY_METRIC_PATTERN.test(metric) || /^(?:destination|dst|backend|authority)/.test(matcher.label);
    if (names.sharesOneService || !isRouterLabel)
        return buildPodLabelMatcher(metric);
    if (!hasWildcardAfterPlaceholder(value))
        return formatSourceLabelMatcher({ ...matcher, value });
    const canaryExclusion = { ...matcher, operator: '!~', value: '.*{{service}}-canary.*' };
    return `${formatSourceLabelMatcher({ ...matcher, value })}, ${formatSourceLabelMatcher(canaryExclusion)}`;
};
/**
 * Rewrites a label matcher with placeholders, so that it works for either version. Returns null if the matcher does not
 * select a version.
 */
const rewriteMatcher = (matcher, metric, names) => {
    const { label, operator, value } = matcher;
    if (operator.startsWith('!'))
        return null;
    const hasHash = value.includes(CANARY_HASH_PLACEHOLDER);
    const namesWorkload = [names.deployment, ...names.services].includes(value.replace(/^(?:\^|\.\*)|(?:\$|-?\.[*+])$/g, ''));
    if (POD_LABEL_PATTERN.test(label))
        return hasHash || namesWorkload || labelValueStartsWithName(value, names.deployment)
            ? `${label}=~"{{pods}}"`
            : null;
    if (hasHash || names.canaryOnlyLabels[label] === value)
        return buildPodLabelMatcher(metric);
    // An alert about a service has no pod label, so a matcher for the canary's pods would never select it.
    if (metric.startsWith('ALERTS'))
        return null;
    const podValue = replaceNameInLabelValue(value, names.deployment, '({{pods}})', POD_SUFFIX_PATTERN);
    if (podValue !== null)
        return formatSourceLabelMatcher({ ...matcher, value: podValue });
    if (WORKLOAD_LABEL_PATTERN.test(label))
        return namesWorkload ? `${label}="{{deployment}}"` : null;
    if (APP_LABEL_PATTERN.test(label))
        return namesWorkload || names.appLabelValues.includes(value) ? buildPodLabelMatcher(metric) : null;
    return SERVICE_LABEL_PATTERN.test(label) ? rewriteServiceMatcher(matcher, metric, names) : null;
};
/** True if the label matcher excluded stable's series when Flagger or Argo Rollouts ran the query. */
const selectsOnlyCanary = ({ label, operator, value }, names) => {
    if (operator.startsWith('!'))
        return /primary|stable/.test(value);
    if (value.includes(CANARY_HASH_PLACEHOLDER) || names.canaryOnlyLabels[label] === value)
        return true;
    if (replaceNameInLabelValue(value, names.canaryService ?? '', '') !== null)
        return true;
    if (names.sharesLabelsWithStable === true || replaceNameInLabelValue(value, names.deployment, '') === null)
        return false;
    // Flagger calls stable `NAME-primary`, so a pod, workload or app label with the value `NAME` selects only the canary.
    // A value that ends in a wildcard selects both versions. The Service called `NAME` does not belong to the canary.
    const isExactWorkloadLabel = [POD_LABEL_PATTERN, WORKLOAD_LABEL_PATTERN, APP_LABEL_PATTERN].some((pattern) => pattern.test(label)) &&
        !/\.[*+]\$?$/.test(value);
    return isExactWorkloadLabel || replaceNameInLabelValue(value, names.deployment, '', POD_SUFFIX_PATTERN) !== null;
};
/** Puts a query on one line and removes its comments. String literals are unchanged. */
const compactQueryWhitespace = (query) => query
    .replace(/("(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`[^`]*`)|(?:\s|#.*)+/g, (match, stringLiteral, index) => {
    const isAtBracket = /[({]/.test(query.charAt(index - 1)) || /[)}]/.test(query.charAt(index + match.length));
    return stringLiteral ?? (isAtBracket ? '' : ' ');
})
    .trim();
const UNKNOWN_CANARY_LABEL_REASON = 'its query selects the canary by a label that cannot be converted';
/** True if a text has a name or label that only the controller's canary had. The app's own name may contain the word. */
const mentionsCanary = (text, { deployment, canaryService }) => /(?<![a-z])canary(?![a-z])/i.test(deployment.includes('canary') ? text.replaceAll(deployment, '') : text) ||
    (!!canaryService && text.includes(canaryService));
const READS_STABLE_REASON = 'its query also reads stable. Rewrite it for one version, and compare with `max-increase` or `max-decrease`';
/**
 * Detects a query that compares the canary with stable. Such a query cannot be rewritten with placeholders: both sides
 * would select the same version, so the metric would never fail.
 */
const selectsStableSeries = (matchers, { deployment, services }) => {
    const positiveMatchers = matchers.filter(({ operator }) => !operator.startsWith('!'));
    const primaryNames = [deployment, ...services].map((name) => `${name}-primary`);
    return positiveMatchers.some(({ label, value, replacement }) => primaryNames.some((primaryName) => value.includes(primaryName)) ||
        (replacement !== null && positiveMatchers.some((other) => other.label === label && other.value !== value)));
};
/**
 * Rewrites a Flagger or Argo Rollouts query so that it works for either version, by replacing the canary's names with
 * placeholders.
 */
const rewriteQueryWithVersionPlaceholders = (sourceQuery, names) => {
    const text = compactQueryWhitespace(sourceQuery);
    const matchers = listLabelMatcherNodes((0,tree/* parseTreeWithPlaceholders */.CX)(text).top).map((node) => {
        const matcher = parseLabelMatcherNode(node, text);
        return {
            ...matcher,
            node,
            replacement: rewriteMatcher(matcher, getSyntaxNodeText(node.parent?.parent?.getChild('Identifier'), text), names),
        };
    });
    if (text.includes(STABLE_HASH_PLACEHOLDER) || selectsStableSeries(matchers, names))
        return (0,units/* problem */.CC)(READS_STABLE_REASON);
    // Matchers are replaced starting from the last, so that the positions of the earlier ones stay valid.
    let query = text;
    for (const { node, replacement } of matchers.toReversed()) {
        if (replacement !== null)
            query = `${query.slice(0, node.from)}${replacement}${query.slice(node.to)}`;
    }
    const replacedLabels = new Set(matchers
        .filter(({ label, replacement }) => replacement?.startsWith(`${label}=`) === false)
        .map(({ label }) => label));
    const includedStable = !matchers.some((matcher) => selectsOnlyCanary(matcher, names));
    const isShared = !(0,syntax/* hasPerVersionPlaceholder */.Vl)(query);
    const namesCanary = matchers.some((matcher) => !/namespace|alertname/.test(matcher.label) && mentionsCanary(formatSourceLabelMatcher(matcher), names));
    if (isShared ? includedStable && !namesCanary : !query.includes(CANARY_HASH_PLACEHOLDER))
        return (0,units.ok)({ query, replacedLabels: [...replacedLabels], includedStable, isShared });
    if (query.includes('nginx_ingress'))
        return (0,units/* problem */.CC)('ingress-nginx labels canary and stable differently, so one query cannot cover both. Use `preset: nginx`, with `ceiling` for an error rate, or `bound` for latency');
    return (0,units/* problem */.CC)(`${UNKNOWN_CANARY_LABEL_REASON}. If the app exports these series, select by \`pod=~"{{pods}}"\` instead`);
};
/**
 * If two queries measure the same value for the canary and for stable, returns one query for either version. Otherwise
 * returns null.
 */
const mergeCanaryAndStableQueries = (canary, stable, names) => {
    const canaryQuery = rewriteQueryWithVersionPlaceholders(canary, names);
    if (!canaryQuery.ok || canaryQuery.value.includedStable)
        return null;
    const stableAsCanary = [
        stable.replaceAll(STABLE_HASH_PLACEHOLDER, CANARY_HASH_PLACEHOLDER),
        stable.replaceAll('-primary', ''),
        stable.replaceAll('-primary', '-canary'),
    ];
    if (names.stableService) {
        stableAsCanary.push(stable.replaceAll(`"${names.stableService}"`, `"${names.canaryService}"`));
    }
    const isSameQuery = stableAsCanary.some((candidate) => candidate !== stable && compactQueryWhitespace(candidate) === compactQueryWhitespace(canary));
    return isSameQuery ? canaryQuery.value : null;
};

;// CONCATENATED MODULE: ./lib/migrate/metrics/query-shape.js
// Infers from a PromQL query's syntax tree whether it returns a single series, returns a total, or depends on its
// range.



const parseRootExpression = (query) => (0,syntax/* getRootExpressionNode */.py)((0,tree/* parseTreeWithPlaceholders */.CX)(query).top);
const getFunctionName = (node, query) => getSyntaxNodeText(node?.firstChild, query).toLowerCase();
const listExpressionOperands = (node) => {
    if (node.name === 'BinaryExpr')
        return [node.firstChild, node.lastChild].filter((operand) => operand !== null);
    if (node.name === 'ParenExpr' || node.name === 'UnaryExpr')
        return node.lastChild === null ? [] : [node.lastChild];
    return node.getChild('FunctionCallBody')?.getChildren('Expr') ?? [];
};
const isRangeVectorNode = ({ name }) => name === 'MatrixSelector' || name === 'SubqueryExpr';
const isNumberLiteralNode = ({ name }) => name === 'NumberDurationLiteral';
/**
 * True if the expression returns at most one series. `removedLabels` are the labels that an enclosing function removes.
 */
const isSingleSeriesExpression = (node, query, removedLabels = []) => {
    const name = getFunctionName(node, query);
    if (isNumberLiteralNode(node) || node.name === 'StringLiteral')
        return true;
    if (node.name === 'FunctionCall' && name === 'scalar')
        return true;
    if (node.name === 'AggregateExpr') {
        const modifier = node.getChild('AggregateModifier');
        if (modifier === null)
            return !['topk', 'bottomk', 'count_values'].includes(name);
        const fixedLabels = listLabelMatcherNodes(node)
            .map((matcherNode) => parseLabelMatcherNode(matcherNode, query))
            .filter(({ operator }) => operator === '=')
            .map(({ label }) => label);
        const labels = modifier.getChild('GroupingLabels')?.getChildren('LabelName') ?? [];
        return (getFunctionName(modifier, query) === 'by' &&
            labels.every((label) => [...removedLabels, ...fixedLabels].includes(getSyntaxNodeText(label, query))));
    }
    if (!['FunctionCall', 'BinaryExpr', 'ParenExpr', 'UnaryExpr'].includes(node.name))
        return false;
    return listExpressionOperands(node).every((operand) => isSingleSeriesExpression(operand, query, name === 'histogram_quantile' ? ['le'] : removedLabels));
};
/** True if the query returns at most one series, however many pods there are. */
const isSingleSeriesQuery = (query) => {
    const root = parseRootExpression(query);
    // A range vector is treated as a single series, so that it is not wrapped in `min()` or `max()`. Metric validation
    // later rejects the query.
    return root === null || isRangeVectorNode(root) || isSingleSeriesExpression(root, query);
};
/**
 * Returns the exponent n for which a PromQL expression's value is proportional to traffic^n. It is 1 for a sum, count
 * or rate, and 0 for a ratio of two sums.
 */
const computeTrafficScalingExponent = (node, query) => {
    const name = getFunctionName(node, query);
    if (node.name === 'AggregateExpr' && (name === 'sum' || name === 'count'))
        return 1;
    if (node.name === 'FunctionCall' && name.startsWith('histogram_'))
        return name === 'histogram_count' ? 1 : 0;
    if (node.name === 'FunctionCall' && ['rate', 'irate', 'increase'].includes(name))
        return 1;
    const exponents = listExpressionOperands(node).map((operand) => computeTrafficScalingExponent(operand, query));
    const isRatio = node.name === 'BinaryExpr' && node.getChild('Div') !== null;
    return isRatio ? (exponents[0] ?? 0) - (exponents[1] ?? 0) : Math.max(0, ...exponents);
};
/** True if the query's value is a total, which is lower for a version that gets less of the traffic. */
const isTrafficDependentTotal = (query) => {
    const root = parseRootExpression(query);
    return root !== null && computeTrafficScalingExponent(root, query) > 0;
};
/**
 * True if a longer range may change the scale of the query's value, as with `increase` or `max_over_time`. Only `rate`
 * and `irate` count as unaffected, because they are per second.
 */
const isRangeSensitiveQuery = (query) => (0,tree/* listSyntaxNodes */.hF)((0,tree/* parseTreeWithPlaceholders */.CX)(query).top)
    .filter(isRangeVectorNode)
    .some((range) => !['rate', 'irate'].includes(getFunctionName(range.parent?.parent, query)));

// EXTERNAL MODULE: ./node_modules/yaml/dist/index.js
var dist = __webpack_require__(38815);
;// CONCATENATED MODULE: ./lib/migrate/print/check.js



const GENERATED_CONFIG_PATH = '.github/canary.yml';
const formatConfigAsYaml = (values) => {
    const document = new dist/* Document */.yo(values, { aliasDuplicateObjects: false });
    const steps = document.get('steps');
    if ((0,dist/* isSeq */.oP)(steps))
        (0,dist/* visit */.YR)(steps, {
            Map: (_, step) => {
                step.flow = true;
            },
        });
    return document.toString({ lineWidth: 0 });
};
/** Returns a plausible value for a workflow expression, so that the input can be validated. */
const getSampleExpressionValue = (expression) => {
    if (/_HEADERS\b/.test(expression))
        return 'X-Name: value';
    if (/_ACCOUNT\b/.test(expression))
        return '1';
    return /_(?:URL|WEBHOOK)\b/.test(expression) ? 'https://example.com/a' : 'v1';
};
/**
 * Returns the errors and warnings that a release would report for this configuration, before it contacts the cluster.
 */
const validateGeneratedConfig = (config, stepInputs, catalogue) => {
    // An image or a manifest that the workflow builds is unknown until it runs, so a sample image is validated instead.
    const { manifest: _, image = '$', ...otherInputs } = stepInputs;
    const inputs = Object.entries({ ...otherInputs, image: image.includes('$') ? 'example.com/app:1' : image }).map(([name, text]) => [name, text.replace(/\$\{\{.*?\}\}/g, getSampleExpressionValue)]);
    const file = { path: GENERATED_CONFIG_PATH, text: formatConfigAsYaml(config) };
    const configResult = (0,config_read/* parseConfigToSpec */.O)({ inputs: Object.fromEntries(inputs), unknownInputs: [], file }, catalogue);
    return {
        issues: configResult.kind === 'invalid' ? configResult.issues : [],
        warnings: configResult.warnings.map(position/* formatFindingWithPosition */.sT),
    };
};

// EXTERNAL MODULE: ./lib/config/inputs/inputs.js + 1 modules
var inputs = __webpack_require__(9680);
;// CONCATENATED MODULE: ./lib/migrate/print/merge-rows.js
// Merges the settings from all rows of the migration report into one configuration, and drops those that fail
// validation.





const getConversionRowSettings = (row) => ({ ...row.addedConfig, ...row.addedInputs });
const toManualStepRow = (row, text) => ({ ...row, ...Row.manual(row.field, text), addedInputs: {} });
/**
 * Keeps the first value of each setting, and reports later fields with a different value as manual steps. Flagger and
 * Argo Rollouts allow some values per metric or step, where this action has one per release.
 */
const withoutConflictingSettings = (rows) => {
    const firstValues = new Map();
    return rows.map((row) => {
        const scalarEntries = Object.entries(getConversionRowSettings(row)).filter(([, value]) => !Array.isArray(value));
        const conflictingKeys = scalarEntries
            .filter(([key, value]) => (firstValues.get(key) ?? value) !== value)
            .map(([key]) => key);
        if (conflictingKeys.length > 0)
            return toManualStepRow(row, `Not converted. A release has only one ${(0,words/* formatBacktickList */.GG)(conflictingKeys.slice(0, 1))}, and an earlier field set a different value.`);
        for (const [key, value] of scalarEntries)
            firstValues.set(key, value);
        return row;
    });
};
/**
 * Flagger or Argo Rollouts may split traffic on several kinds of router at once, but this action uses only one. The
 * first router is kept.
 */
const withSingleRouter = (rows, { routeKinds }) => {
    const findRowRouter = ({ addedConfig = {} }) => routeKinds.find(({ aliases }) => aliases.includes(String(addedConfig['route']).split('/')[0] ?? ''))?.routerName;
    const firstRouter = rows.map(findRowRouter).find((router) => router !== undefined);
    const text = `Not converted. A rollout uses one router, here \`${firstRouter}\`. Requests through this route stay on stable. See the plan for what that requires.`;
    return rows.map((row) => ((findRowRouter(row) ?? firstRouter) === firstRouter ? row : toManualStepRow(row, text)));
};
const appendSuffixToDuplicateNames = (items) => {
    const names = items.map((item) => (0,shape/* asString */.oJ)((0,shape/* asRecord */.qY)(item)['name']));
    return items.map((item, index) => {
        const duplicateCount = names.slice(0, index).filter((name) => name !== null && name === names[index]).length;
        return duplicateCount === 0 ? item : { ...item, name: `${names[index]} (${duplicateCount + 1})` };
    });
};
const mergeSettingValues = (values) => {
    if (!Array.isArray(values[0]))
        return values[0] ?? null;
    const allItems = values.flat();
    const items = [...new Map(allItems.map((item) => [(0,shape/* toCanonicalJson */.s5)(item), item])).values()];
    return items.length === 1 && typeof items[0] === 'string' ? items[0] : appendSuffixToDuplicateNames(items);
};
/** Merges the settings, and sorts them in the order in which the inputs are documented. */
const mergeSettings = (settingsList) => {
    const getDocumentationIndex = (key) => inputs/* INPUTS */.mc.findIndex(({ name }) => name === key);
    const keys = [...new Set(settingsList.flatMap(Object.keys))].sort((a, b) => getDocumentationIndex(a) - getDocumentationIndex(b));
    const listValuesForKey = (key) => settingsList.filter((settings) => key in settings).map((settings) => settings[key] ?? null);
    return Object.fromEntries(keys.map((key) => [key, mergeSettingValues(listValuesForKey(key))]));
};
/** A metric's `language` is only needed if `store` is set. */
const withoutMetricLanguage = (config) => {
    if (!('metrics' in config))
        return config;
    const metrics = config['metrics'];
    return { ...config, metrics: metrics.map(({ language: _, ...metric }) => metric) };
};
const mergeConversionRowsIntoConfig = (rows) => {
    const config = mergeSettings(rows.map((row) => row.addedConfig ?? {}));
    const inputs = mergeSettings(rows.map((row) => row.addedInputs ?? {}));
    const fullConfig = 'store' in inputs ? config : withoutMetricLanguage(config);
    const { prometheus, ...rest } = fullConfig;
    // If Prometheus needs credentials, its URL goes into the workflow instead of the config file. Otherwise anyone who
    // can edit the config file could send the credentials to another server.
    const sendsCredentials = typeof prometheus === 'string' && Object.keys(inputs).some((key) => key.startsWith('prometheus-'));
    if (!sendsCredentials)
        return { config: fullConfig, inputs };
    return { config: rest, inputs: mergeSettings([inputs, { prometheus }]) };
};
const getFindingSettingName = ({ position: { file, path } }) => file === GENERATED_CONFIG_PATH ? (path.split(/[.[]/)[0] ?? '') : file;
/**
 * If one of these settings is invalid, `migrate` generates no files for the release. Without the setting, the workflow
 * would release something else, or release it less safely.
 */
const ESSENTIAL_SETTINGS = ['deployment', 'image', 'metrics', 'steps', 'strategy', 'keep-stable'];
/**
 * Merges the settings of the migration report's rows, and keeps those that pass validation. A row with an invalid
 * setting becomes a manual step that reports the error.
 */
const mergeAndValidateConvertedSettings = (sourceRows, catalogue) => {
    const rows = withSingleRouter(withoutConflictingSettings(sourceRows), catalogue);
    const settings = mergeConversionRowsIntoConfig(rows);
    if (!rows.some((row) => 'deployment' in getConversionRowSettings(row)))
        return { rows, settings: null, warnings: [] };
    const { issues, warnings } = validateGeneratedConfig(settings.config, settings.inputs, catalogue);
    const [issue] = issues;
    if (issue === undefined)
        return { rows, settings, warnings };
    const key = getFindingSettingName(issue);
    const text = `The converted \`${key}\` would be invalid. ${issue.message}.`;
    const setsInvalidKey = (row) => key in getConversionRowSettings(row);
    if (!rows.some(setsInvalidKey))
        return {
            rows: [...rows, ...rows.slice(0, 1).map((row) => toManualStepRow(row, text))],
            settings: null,
            warnings: [],
        };
    const remainingRows = rows.map((row) => (setsInvalidKey(row) ? toManualStepRow(row, `Not converted. ${text}`) : row));
    if (ESSENTIAL_SETTINGS.includes(key))
        return { rows: remainingRows, settings: null, warnings: [] };
    return mergeAndValidateConvertedSettings(remainingRows, catalogue);
};

;// CONCATENATED MODULE: ./lib/migrate/metrics/threshold-metric.js
// Holds the types and helpers that the conversions for all metrics providers share.





const formatPercentSetting = (percent) => `${Number(percent.toFixed(6))}%`;
const COMPARED_WITH_STABLE_NOTE = 'The canary is compared with stable, so it can be rolled back below your threshold, which is kept as `ceiling`.';
const buildDryRunConfig = ({ isDryRun }) => isDryRun ? { 'dry-run': true } : {};
/** Validates one converted metric on its own, so that an invalid metric does not discard the others. */
const validateConvertedMetric = (rows, { migrationContext, names }) => {
    const { config, inputs } = mergeConversionRowsIntoConfig(rows);
    const baseConfig = { deployment: names.deployment, prometheus: 'https://example.com' };
    const [issue] = validateGeneratedConfig({ ...baseConfig, ...config }, inputs, migrationContext.catalog).issues;
    return issue === undefined ? (0,units.ok)(rows) : (0,units/* problem */.CC)(issue.message);
};
const NARROWED_TO_CANARY_NOTE = "The query measured stable or both versions. The threshold now applies to the canary alone, so check that it suits the canary's share of traffic.";
const SHARED_VALUE_NOTE = 'The query selects no version, so its threshold applies to one value for the whole service. A problem that the canary did not cause also rolls the release back. If the app exports these series, select by `{{pods}}` to measure the canary alone.';
const buildSkippedMetricRow = (field, name, why) => Row.manual(field, `The metric \`${name}\` is not converted, because ${why}.`);
/**
 * Adds `preset: auto` if no metric or check could be converted, so that a release does not lose its analysis. `address`
 * is the Prometheus URL to use if none is configured yet.
 */
const withFallbackMetricsPreset = (field, rows, address = '') => {
    const { config, inputs } = mergeConversionRowsIntoConfig(rows);
    if ('metrics' in config || 'checks' in config)
        return rows;
    const text = 'No metrics could be converted. `preset: auto` is used instead, which analyses standard error rate and latency metrics.';
    const hasAddress = 'prometheus' in config || 'prometheus' in inputs;
    const fallbackRows = [Row.manual(field, text, { metrics: [{ preset: 'auto' }] })];
    if (!hasAddress)
        fallbackRows.push(convertAddress(field, address));
    return [...rows, ...fallbackRows.map(Row.remark)];
};

;// CONCATENATED MODULE: ./lib/migrate/metrics/error-ratio.js



/**
 * Converts a threshold on an error or success ratio to `requests`, `failures` and `ceiling`. Returns null for any other
 * query, and for thresholds that are not an upper limit on failures.
 */
const convertRatioToErrorCounters = (query, { min, max }) => {
    const recognised = (0,recognise/* recogniseQuery */.o)(query);
    if (recognised?.failures === undefined || !isSingleSeriesQuery(query))
        return null;
    const { formula, requests, failures } = recognised;
    // Another counter need not count a part of the requests.
    if (requests.split('{')[0] !== failures.split('{')[0])
        return null;
    const bounds = [min ?? -Infinity, max ?? Infinity].map((limit) => (limit - formula.offset) / formula.factor);
    const ceiling = Math.max(...bounds);
    if (Math.min(...bounds) > 0 || !(ceiling > 0 && ceiling < 1))
        return null;
    return { requests, failures, ceiling: formatPercentSetting(100 * ceiling) };
};

;// CONCATENATED MODULE: ./lib/migrate/metrics/prometheus.js











/**
 * The condition `> 0` is converted to a minimum this small. Such a minimum only requires some traffic, so the canary
 * can meet it at any weight.
 */
const NEAR_ZERO_THRESHOLD = 1e-9;
const MINIMUM_ON_TOTAL_REASON = 'it has a minimum on a total, which the canary cannot reach at its first weight. Use a ratio, or add the `query` with a `min` that suits the first weight';
/**
 * Wraps a query that returns several series in `min()` or `max()`, because a `query` metric must return one number. A
 * lower and an upper threshold need different functions, so each becomes a separate metric.
 */
const aggregateToSingleSeries = (query, { limits, series }) => {
    const { min, max } = limits;
    const [maxAggregator, minAggregator] = series === 'any' ? ['min', 'max'] : ['max', 'min'];
    const metrics = [];
    if (min !== undefined)
        metrics.push({ query: `${minAggregator}(${query})`, min });
    if (max !== undefined)
        metrics.push({ query: `${maxAggregator}(${query})`, max });
    return metrics;
};
const restoreOriginalQueryRange = (query, range) => range !== undefined && isRangeSensitiveQuery(query) ? query.replaceAll('{{window}}', range) : query;
/** `ALERTS` has no series while no alert is active, which would count as missing data. */
const withZeroForNoAlerts = (query) => {
    const [first, ...others] = new Set((0,selectors/* listQuerySelectors */.J7)(query).map(({ metric }) => metric));
    return first === 'ALERTS' && others.length === 0 && !(0,scrape_targets/* hasVectorFallback */.S)(query) ? `${query} or vector(0)` : query;
};
const convertToQueryMetric = (sourceQuery, metric) => {
    const { name, queryField, limits, timingConfig, queryWindow, series } = metric;
    const query = restoreOriginalQueryRange(sourceQuery, queryWindow);
    const isSingleSeries = isSingleSeriesQuery(query) || Object.keys(limits).length === 0;
    const metrics = (isSingleSeries ? [{ query, ...limits }] : aggregateToSingleSeries(query, metric)).map((keys) => ({
        name,
        language: 'promql',
        ...keys,
        query: withZeroForNoAlerts(keys.query),
        ...timingConfig,
        ...buildDryRunConfig(metric),
    }));
    if (isSingleSeries || series !== undefined)
        return Row.converted(queryField, '`query`', { metrics });
    const severalSeriesNote = 'The query may return several series, and the controller read only one. Now every series must meet the threshold. Narrow the selector if you need only one.';
    return Row.changed(queryField, severalSeriesNote, { metrics });
};
const stripParentheses = (node) => node?.name === 'ParenExpr' ? stripParentheses(node.firstChild) : node;
/**
 * Converts a threshold on the ratio canary/stable to `max-decrease` and `max-increase`. Returns null for any other
 * query. A ratio of two totals is not converted either, because it changes with the canary weight.
 */
const convertCanaryToStableRatio = (metric, { names }) => {
    const { name, queryField, query, limits, timingConfig, queryWindow } = metric;
    const { min, max } = limits;
    const root = stripParentheses(parseRootExpression(query));
    if (names.switchesSelector === true || root?.name !== 'BinaryExpr' || root.getChild('Div') === null)
        return null;
    const [canary = '', stable = ''] = listExpressionOperands(root).map((operand) => getSyntaxNodeText(stripParentheses(operand), query));
    const mergedQuery = mergeCanaryAndStableQueries(canary, stable, names);
    if (mergedQuery === null || isTrafficDependentTotal(mergedQuery.query) || !isSingleSeriesQuery(mergedQuery.query))
        return null;
    if (min === undefined && max === undefined)
        return null;
    if (min !== undefined && (min <= 0 || min >= 1))
        return null;
    if (max !== undefined && max <= 1)
        return null;
    const keys = {
        ...(min === undefined ? {} : { 'max-decrease': formatPercentSetting(100 * (1 - min)) }),
        ...(max === undefined ? {} : { 'max-increase': formatPercentSetting(100 * (max - 1)) }),
    };
    const metrics = [
        {
            name,
            language: 'promql',
            query: restoreOriginalQueryRange(mergedQuery.query, queryWindow),
            ...keys,
            ...timingConfig,
            ...buildDryRunConfig(metric),
        },
    ];
    return Row.changed(queryField, `The ratio of canary to stable is now ${(0,words/* formatBacktickList */.GG)(Object.keys(keys))}, on one query for both versions.`, { metrics });
};
const convertPrometheusMetric = (metric, conversionContext) => {
    const { name, queryField, limits, series, appliesAfterFirstWeight } = metric;
    const ratioRow = convertCanaryToStableRatio(metric, conversionContext);
    if (ratioRow !== null)
        return validateConvertedMetric([ratioRow], conversionContext);
    const rewrittenQuery = rewriteQueryWithVersionPlaceholders(metric.query, conversionContext.names);
    if (!rewrittenQuery.ok)
        return rewrittenQuery;
    const { replacedLabels, includedStable, isShared } = rewrittenQuery.value;
    const query = (0,unsummed_ratios/* sumUnsummedRatios */.w)(rewrittenQuery.value.query);
    if (!isShared &&
        (includedStable || appliesAfterFirstWeight === true) &&
        (limits.min ?? 0) > NEAR_ZERO_THRESHOLD &&
        isTrafficDependentTotal(query))
        return (0,units/* problem */.CC)(MINIMUM_ON_TOTAL_REASON);
    if (series === 'any' && Object.keys(limits).length > 1 && !isSingleSeriesQuery(query))
        return (0,units/* problem */.CC)('it passes if any series is within a range. Rewrite the query to return one value');
    const rows = [];
    const counterConfig = isShared ? null : convertRatioToErrorCounters(query, limits);
    if (counterConfig === null) {
        rows.push(convertToQueryMetric(query, metric));
    }
    else {
        const metrics = [{ name, language: 'promql', ...counterConfig, ...buildDryRunConfig(metric) }];
        const text = `Converted to \`requests\` and \`failures\`. ${COMPARED_WITH_STABLE_NOTE}`;
        rows.push(Row.changed(queryField, text, { metrics }));
    }
    if (replacedLabels.length > 0) {
        const text = `The query now selects each version by pod or workload instead of ${(0,words/* formatBacktickList */.GG)(replacedLabels)}. The plan checks that your series have that label.`;
        rows.push(Row.changed(queryField, text));
    }
    if (query !== rewrittenQuery.value.query)
        rows.push(Row.changed(queryField, 'The ratio divided series by series. Both sides are now summed.'));
    if (includedStable)
        rows.push(Row.changed(queryField, isShared ? SHARED_VALUE_NOTE : NARROWED_TO_CANARY_NOTE));
    const conversion = validateConvertedMetric(rows, conversionContext);
    if (conversion.ok && !metric.isDryRun && (0,value_range/* isAlwaysWithin */.Z)(query, limits.min ?? null, limits.max ?? null))
        return (0,units/* problem */.CC)('no value of its query can cross its threshold. Add it with a threshold that a bad canary would break');
    return conversion;
};

;// CONCATENATED MODULE: ./lib/migrate/metrics/variables.js


/**
 * Replaces each `{{ name }}` in the text. `findValue` returns null for a variable that is unknown or secret, which
 * makes the substitution fail.
 */
const substituteTemplateVariables = (text, findValue) => {
    const unresolved = [];
    const result = text.replace(/\{\{([^{}]*)\}\}/g, (placeholder, name) => {
        const value = findValue(name.trim());
        if (value === null)
            unresolved.push(placeholder);
        return value ?? placeholder;
    });
    const [first] = unresolved;
    if (first !== undefined)
        return (0,units/* problem */.CC)(`${(0,words/* quoteUserValue */.FK)(first)} is a secret or has no value in the sources`);
    return (0,units.ok)(result);
};

// EXTERNAL MODULE: ./lib/config/text/names.js
var names = __webpack_require__(32288);
;// CONCATENATED MODULE: ./lib/migrate/metrics/vendors.js









const formatSecretExpression = (name) => toActionsExpression(`secrets.${name}`);
const getProviderUrlOrSecret = ({ address }) => toRunnerReachableUrl(address) ?? formatSecretExpression('STORE_URL');
/** The action accepts these providers' queries in the same language that Flagger and Argo Rollouts use. */
const VENDOR_CONVERTERS = {
    datadog: {
        convertInputs: ({ address }) => ({
            'store-settings': `site: ${/^https:\/\/ap[pi]\.([\w.-]+)/.exec(address)?.[1] ?? 'datadoghq.com'}`,
            'store-headers': `DD-API-KEY: ${formatSecretExpression('DD_API_KEY')}\nDD-APPLICATION-KEY: ${formatSecretExpression('DD_APPLICATION_KEY')}`,
        }),
        convertQuery: (sourceQuery) => sourceQuery
            .replace(/([{(,]) | (?=[})])/g, '$1')
            .replace(new RegExp(`[\\w.-]+:[\\w*-]*${CANARY_HASH_PLACEHOLDER}[*-]*`, 'g'), 'kube_deployment:{{deployment}}'),
        note: ' Check the `site`.',
    },
    newrelic: {
        convertInputs: () => ({
            'store-settings': `account: ${formatSecretExpression('NEW_RELIC_ACCOUNT')}`,
            'store-headers': `Api-Key: ${formatSecretExpression('NEW_RELIC_USER_KEY')}`,
        }),
        convertQuery: (sourceQuery) => sourceQuery.replace(/ since \d+ \w+ ago/i, ''),
        note: ' EU accounts need `region: eu`.',
    },
    dynatrace: {
        convertInputs: (provider) => ({
            'store-url': getProviderUrlOrSecret(provider),
            'store-headers': `Authorization: Api-Token ${formatSecretExpression('DYNATRACE_TOKEN')}`,
        }),
        convertQuery: (sourceQuery) => sourceQuery,
    },
    graphite: {
        convertInputs: (provider) => provider.hasCredentials
            ? { 'store-url': formatSecretExpression('STORE_URL'), 'store-headers': formatSecretExpression('STORE_HEADERS') }
            : { 'store-url': getProviderUrlOrSecret(provider) },
        convertQuery: (sourceQuery) => sourceQuery
            .replaceAll(' ', '')
            .replace(/^target=|&(?:from|until)=[^&]*/g, '')
            .replace(/^summarize\((.*),[^,]+,['"]avg['"]\)$/, '$1'),
    },
};
const formatQueryRewriteAdvice = (store, form) => `\`store: ${store}\` takes ${form}. Rewrite the query in that form`;
const UNSUPPORTED_PROVIDER_ADVICE = {
    cloudwatch: formatQueryRewriteAdvice('cloudwatch', 'a statistic, a metric and its dimensions on one line'),
    stackdriver: formatQueryRewriteAdvice('google', 'a filter, not MQL'),
    influxdb: formatQueryRewriteAdvice('influxdb', 'InfluxQL, not Flux'),
    splunk: formatQueryRewriteAdvice('splunk-observability', 'one expression, without `publish`'),
    kayenta: 'the action compares canary and stable without Kayenta. Add the counters that it compared to `metrics`',
    job: 'a Job may contain secrets and is not printed. Save it as a Job manifest, use `{{service}}` for the canary Service, and add `- job: FILE` to `checks`',
};
/** Returns the reason why this provider's queries cannot be converted, or null if they can. */
const explainUnsupportedProvider = (type) => {
    if (getOwnProperty(VENDOR_CONVERTERS, type.toLowerCase()) !== undefined)
        return null;
    return (getOwnProperty(UNSUPPORTED_PROVIDER_ADVICE, type.toLowerCase()) ??
        `the provider \`${type}\` is not supported. Keep the controller if you need it`);
};
/**
 * Replaces Deployment and Service names with placeholders, as in `kube_deployment:checkout`, `deploymentName =
 * 'checkout'` or `eq("k8s.workload.name","checkout")`. Graphite has no labels, so path segments are replaced.
 */
const insertVersionPlaceholders = (query, store, { deployment, services, sharesOneService }) => {
    const replaceName = (text, key, name, placeholder) => {
        if (!(0,names/* isDnsSubdomain */.sg)(name))
            return text;
        const prefixPattern = store === 'graphite' ? String.raw `\.` : `(?:${key})(?:[._]?name)?["'\`]? ?[:=,] ?["']?`;
        return text.replace(new RegExp(`(${prefixPattern})${name}(?![\\w*-])`, 'gi'), `$1${placeholder}`);
    };
    let result = replaceName(query, 'workload|deployment', deployment, '{{deployment}}');
    if (sharesOneService)
        return result;
    for (const service of services)
        result = replaceName(result, '(?:kube|destination)_service', service, '{{service}}');
    return result;
};
const convertVendorMetric = (metric, provider, conversionContext) => {
    const store = provider.type.toLowerCase();
    const vendor = getOwnProperty(VENDOR_CONVERTERS, store);
    if (vendor === undefined)
        return (0,units/* problem */.CC)(explainUnsupportedProvider(store) ?? '');
    const query = insertVersionPlaceholders(vendor.convertQuery(metric.query.replace(/\s+/g, ' ')), store, conversionContext.names);
    const services = new Set(metric.query
        .match(/(?<=_service\w*\W{1,5})[\w-]+/g)
        ?.filter((name) => conversionContext.names.services.includes(name)));
    if (query.includes(STABLE_HASH_PLACEHOLDER) || query.includes('-primary') || services.size > 1)
        return (0,units/* problem */.CC)(READS_STABLE_REASON);
    const isShared = !(0,syntax/* hasPerVersionPlaceholder */.Vl)(query);
    if (isShared ? mentionsCanary(query, conversionContext.names) : query.includes(CANARY_HASH_PLACEHOLDER))
        return (0,units/* problem */.CC)(`${UNKNOWN_CANARY_LABEL_REASON}. Rewrite it for \`store: ${store}\`, and select by \`{{deployment}}\``);
    const { every: _, ...timingConfig } = metric.timingConfig;
    const metrics = [{ name: metric.name, query, ...metric.limits, ...timingConfig, ...buildDryRunConfig(metric) }];
    const addedInputs = { store, ...vendor.convertInputs(provider) };
    const secrets = Object.values(addedInputs)
        .join()
        .match(/(?<=secrets\.)\w+/g) ?? [];
    const text = `Converted to a \`query\` for \`store: ${store}\`, measured over one-minute buckets. Check any threshold on a sum. Use \`requests\` and \`failures\` to compare with stable instead.`;
    const { sharesLabelsWithStable, canaryService } = conversionContext.names;
    const selectsCanary = [CANARY_HASH_PLACEHOLDER, canaryService || CANARY_HASH_PLACEHOLDER].some((name) => metric.query.includes(name));
    const includedStable = !selectsCanary && (sharesLabelsWithStable === true || !query.includes('{{deployment}}'));
    const rows = [{ ...Row.changed(metric.queryField, text, { metrics }), addedInputs }];
    if (isShared || includedStable)
        rows.push(Row.changed(metric.queryField, isShared ? SHARED_VALUE_NOTE : NARROWED_TO_CANARY_NOTE));
    if (secrets.length > 0) {
        const secretsNote = `Create the secrets ${(0,words/* formatBacktickList */.GG)(secrets)}.${vendor.note ?? ''}`;
        rows.push(Row.remark(Row.manual(provider.field, secretsNote)));
    }
    return validateConvertedMetric(rows, conversionContext);
};

;// CONCATENATED MODULE: ./lib/migrate/steps.js
// Builds the step configuration of a converted release.


const ONE_MINUTE_MS = 60_000;
/** A step with this weight is added if the source has no partial traffic step. */
const FALLBACK_WEIGHT_PERCENT = 10;
const HOUR_MS = 60 * ONE_MINUTE_MS;
/**
 * If the converted steps take longer than this, `timeout` is raised. The value is the default `timeout`, less one hour
 * for pod startup and promotion.
 */
const MAX_STEPS_DURATION_MS = 4 * HOUR_MS;
const APPROVAL_STEP_NOTE = 'The step gets `approval: true`. Approve with `/canary resume` or `command: resume`. Without approval, it rolls back after `approval-timeout` (default 1h).';
const APPROVAL_BEFORE_JOB_NOTE = 'To require approval before the job starts, give it an `environment` with required reviewers.';
/**
 * Converts a release without a router to a traffic split by pod count. It sets `allow: rounding`, because the original
 * tool accepts a weight below one pod's share of the traffic.
 */
const buildReplicaSplitRow = (field) => Row.changed(field, 'Without a router, traffic is split by pod count and stable keeps all its pods. With `allow: rounding`, one pod may get more than the first weight. The plan shows the actual share.', { route: 'replicas', allow: ['rounding'] });
const buildStepsConfig = (steps) => {
    const stepConfigs = steps.map(({ weight, intervalMs, needsApproval }) => ({
        weight,
        interval: (0,durations/* formatDurationInput */.Y_)(intervalMs || ONE_MINUTE_MS),
        ...(needsApproval ? { approval: needsApproval } : {}),
    }));
    const interval = stepConfigs[0]?.interval ?? '';
    const needsStepList = steps.some(({ needsApproval }) => needsApproval) || stepConfigs.some((step) => step.interval !== interval);
    if (needsStepList)
        return { steps: stepConfigs };
    return { weights: stepConfigs.map(({ weight }) => weight).join(', '), interval };
};
/** If the steps take too long for the default `timeout`, raises it and adds a manual step to the migration report. */
const buildTimeoutIncreaseRows = (field, totalMs) => {
    if (totalMs <= MAX_STEPS_DURATION_MS)
        return [];
    const note = `The steps take \`${(0,durations/* formatDurationInput */.Y_)(totalMs)}\` and occupy a runner throughout, but GitHub-hosted jobs stop after 6h. Shorten the steps, use a self-hosted runner with \`timeout-minutes\`, or keep the controller.`;
    return [Row.remark(Row.manual(field, note, { timeout: (0,durations/* formatDurationInput */.Y_)(totalMs + HOUR_MS) }))];
};
/**
 * Converts the steps to the shortest equivalent configuration, and checks their total duration. `isGated` is true if
 * approval is required even when there are no steps.
 */
const convertStepsToConfigRows = (field, steps, isGated = false) => {
    if (steps.every(({ weight }) => weight === 0) && (isGated || steps.length > 0))
        return [
            Row.remark(Row.changed(field, `The source has no partial traffic step, so a ${FALLBACK_WEIGHT_PERCENT}% step is added.`)),
            ...convertStepsToConfigRows(field, [
                ...steps,
                { weight: FALLBACK_WEIGHT_PERCENT, intervalMs: ONE_MINUTE_MS, needsApproval: isGated },
            ]),
        ];
    if (steps.length === 0)
        return [
            Row.remark(Row.changed(field, 'The source has no partial traffic step, so the default `weights` apply, for one minute each.', { interval: '1m' })),
        ];
    const totalMs = steps.reduce((sum, { intervalMs }) => sum + intervalMs, 0);
    return [Row.remark(Row.config(field, buildStepsConfig(steps))), ...buildTimeoutIncreaseRows(field, totalMs)];
};
const SELECTOR_SWITCH_NOTE = "Converted to `route: selector`, which switches the Service's selector. Before the switch, only `checks`, `load` and pod health apply. `metrics` are analysed after it, while the old version is kept for an instant rollback.";
/**
 * Converts a blue-green release without a router to `route: selector`. `isGated` is true if the switch needs approval.
 */
const buildSelectorSwitchRows = (field, beforeMs, afterMs, isGated) => {
    const interval = (0,durations/* formatDurationInput */.Y_)(beforeMs);
    const keepStable = (0,durations/* formatDurationInput */.Y_)(afterMs);
    const steps = isGated
        ? {
            steps: [
                { weight: 0, interval, approval: true },
                { weight: 100, interval: keepStable },
            ],
        }
        : { strategy: 'blue-green', interval, 'keep-stable': keepStable };
    return [
        Row.remark(Row.changed(field, SELECTOR_SWITCH_NOTE, { route: 'selector', ...steps })),
        ...buildTimeoutIncreaseRows(field, beforeMs + afterMs),
    ];
};
/** Returns the reason why a weight cannot follow the earlier steps, or null if it can. */
const findStepWeightProblem = (weight, earlierSteps, splitsByReplicas) => {
    if (weight < (earlierSteps.at(-1)?.weight ?? 0))
        return 'Not converted, because weights can only increase.';
    if (splitsByReplicas && weight >= 100)
        return 'With replica-based splitting, the canary never gets all traffic. Stable is updated instead.';
    return null;
};

;// CONCATENATED MODULE: ./lib/migrate/flagger/provider.js





/**
 * Maps each Flagger provider, without its version suffix, to a route kind. Source: flagger 1.44.0,
 * pkg/router/factory.go.
 */
const ROUTE_KINDS_BY_PROVIDER = {
    gatewayapi: 'httproute',
    istio: 'virtualservice',
    traefik: 'traefikservice',
    contour: 'httpproxy',
    gloo: 'routetable',
    smi: 'trafficsplit',
    linkerd: 'trafficsplit',
    osm: 'trafficsplit',
    appmesh: 'virtualrouter',
    nginx: 'nginx',
    skipper: 'skipper',
    apisix: 'apisixroute',
};
/** For Flagger providers whose route the user creates, the field of the Canary that names that route. */
const ROUTE_REFERENCE_FIELDS = {
    nginx: 'ingressRef',
    skipper: 'ingressRef',
    apisix: 'routeRef',
};
/**
 * Lists the values of one Flagger controller setting, from the command-line `flag` in its Deployment or from `key` in
 * its HelmRelease values.
 */
const listFlaggerControllerSettingValues = (source, flag, key) => {
    const spec = getSpecField(source);
    if (source.groupKind.startsWith('HelmRelease.') && source.name === 'flagger')
        return [spec.text('values', key)];
    if (!isSourceOfKind(source, objects/* DEPLOYMENT */.uH))
        return [];
    return spec
        .items('template', 'spec', 'containers')
        .filter((container) => container.text('name') === 'flagger')
        .flatMap((container) => [...container.items('command'), ...container.items('args')])
        .map((word) => new RegExp(`^--?${flag}=(.*)`).exec(word.text())?.[1] ?? '');
};
/**
 * Reads a setting of the Flagger controller from its Deployment or HelmRelease. Returns an empty string if it is
 * missing or the sources disagree.
 */
const readFlaggerControllerSetting = (sources, flag, key) => {
    const values = sources.flatMap((source) => {
        // A host without dots is a Service in the Flagger controller's namespace.
        const suffix = source.namespace === null ? '' : `.${source.namespace}.svc`;
        return listFlaggerControllerSettingValues(source, flag, key)
            .filter(Boolean)
            .map((value) => value.replace(/^https?:\/\/[\w-]+(?=[:/]|$)/, (host) => `${host}${suffix}`));
    });
    return new Set(values).size === 1 ? (values[0] ?? '') : '';
};
const resolveFlaggerMetricsServer = (spec, sources) => spec.text('metricsServer') || readFlaggerControllerSetting(sources, 'metrics-server', 'metricsServer');
/** Returns Flagger's mesh provider without its version suffix, or an empty string if it is unknown. */
const detectFlaggerMeshProvider = (spec, sources) => {
    const configuredProvider = spec.text('provider') || readFlaggerControllerSetting(sources, 'mesh-provider', 'meshProvider');
    if (configuredProvider !== '')
        return configuredProvider.split(':')[0] ?? '';
    const ownedObjects = sources.filter((source) => isSourceOwnedBy(source, spec.source));
    const kinds = ownedObjects.map(({ groupKind }) => groupKind.split('.')[0]?.toLowerCase());
    const inferredProvider = Object.keys(ROUTE_KINDS_BY_PROVIDER).find((provider) => kinds.includes((0,shape/* getOwnValue */.M6)(ROUTE_KINDS_BY_PROVIDER, provider)));
    if (inferredProvider !== undefined)
        return inferredProvider;
    if (ownedObjects.some((source) => getRootField(source).isSet('metadata', 'annotations', 'nginx.ingress.kubernetes.io/canary')))
        return 'nginx';
    if (spec.isSet('service', 'gatewayRefs'))
        return 'gatewayapi';
    return spec.isSet('service', 'gateways') ? 'istio' : '';
};
/**
 * Returns the name of the apex Service, which clients call. Source: `GetServiceNames` in Flagger's
 * pkg/apis/flagger/v1beta1/canary.go.
 */
const getApexServiceName = (spec) => spec.text('service', 'name') || spec.text('targetRef', 'name');
/**
 * Returns the name of stable's Service once Flagger is removed. That is normally the Service that clients call
 * (Flagger's apex). With a TrafficSplit it is the `-primary` Service, because the split needs a backend other than its
 * root Service.
 */
const getServiceNameAfterCutover = (spec, provider) => getOwnProperty(ROUTE_KINDS_BY_PROVIDER, provider) === 'trafficsplit'
    ? `${getApexServiceName(spec)}-primary`
    : getApexServiceName(spec);
const convertProviderToRoute = (spec, provider) => {
    const field = spec.get('provider');
    if (provider === 'kubernetes')
        return Row.converted(field, '`route`');
    if (provider === 'knative')
        return Row.converted(field, 'A Knative Service is its own route.');
    if (provider === 'kuma')
        return Row.manual(field, "Kuma's TrafficRoute is not supported. Create a MeshHTTPRoute, and set it as `route`.");
    const kind = getOwnProperty(ROUTE_KINDS_BY_PROVIDER, provider);
    const reference = getOwnProperty(ROUTE_REFERENCE_FIELDS, provider);
    if (kind === undefined)
        return Row.manual(field, "The sources do not name the router (Flagger's `-mesh-provider`). Without `route`, the action discovers it from the Service.");
    return Row.config(field, {
        route: `${kind}/${reference === undefined ? getApexServiceName(spec) : spec.text(reference, 'name')}`,
    });
};
const convertFlaggerRouting = (spec, provider) => {
    const rows = [convertProviderToRoute(spec, provider)];
    if (getOwnProperty(ROUTE_REFERENCE_FIELDS, provider) === undefined) {
        const text = 'If this object splits traffic, set `route` to `nginx/NAME`, `skipper/NAME` or `apisixroute/NAME`.';
        rows.push(...applyFieldMappings(spec, [['ingressRef routeRef', Row.manual, text]]));
    }
    else {
        rows.push(...applyFieldMappings(spec, [['ingressRef routeRef', Row.converted, '`route`']]));
    }
    if (provider !== 'knative') {
        const service = getServiceNameAfterCutover(spec, provider);
        rows.push(Row.config(spec.get('service', 'name'), { service }));
    }
    return rows;
};

// EXTERNAL MODULE: ./lib/base/model/header-pattern.js + 1 modules
var header_pattern = __webpack_require__(8131);
// EXTERNAL MODULE: ./lib/base/model/header-routing.js
var header_routing = __webpack_require__(33581);
// EXTERNAL MODULE: ./lib/base/util/regex/format.js
var format = __webpack_require__(45467);
// EXTERNAL MODULE: ./lib/base/util/regex/parse.js
var parse = __webpack_require__(58681);
// EXTERNAL MODULE: ./lib/config/release/header-routing.js
var release_header_routing = __webpack_require__(59916);
;// CONCATENATED MODULE: ./lib/migrate/header-match.js
// Converts the header matchers of other tools to a value for `match` or `preview`.





const SINGLE_MATCH_NOTE = 'Users can only be selected by one cookie value, or by the value, prefix or RE2 regex of one header. Have your CDN or login service set one for the whole group.';
/**
 * Matches a regex that selects one cookie among others, in the form that Flagger's documentation uses:
 * `^(.*?;)?(type=insider)(;.*)?$`.
 */
const SINGLE_COOKIE_PATTERN = /^\^?(?:\(\.\*\??; ?[*?]?\)\?|\.\*)?\(?([\w-]+)=([\w-]+)\)?(?:\(;\.\*\)\?|\.\*)?\$?$/;
/**
 * These routers search a header for a regex, where Envoy needs a full match (ingress-nginx, balancer.lua,
 * route_to_alternative_balancer; APISIX's lua-resty-expr, lib/resty/expr/v1.lua).
 */
const SEARCHING_ROUTERS = ['nginx', 'apisix'];
const readHeaderMatcher = (matcher) => Object.fromEntries(['exact', 'prefix', 'suffix', 'regex'].map((key) => [key, matcher.text(key)]));
const isExactMatchInput = (input) => !/^header \S+ (prefix|regex) /.test(input);
const formatExactMatch = (kind, name, value) => header_routing/* ROUTING_NAME_PATTERN */.mA.test(name) && header_routing/* ROUTING_VALUE_PATTERN */.OB.test(value) ? `${kind} ${name}=${value}` : null;
const formatPatternMatch = (name, type, text) => header_routing/* ROUTING_NAME_PATTERN */.mA.test(name) && text === text.trim() && (0,header_pattern/* findHeaderPatternExample */.z8)({ type, text }).ok
    ? `header ${name} ${type} ${text}`
    : null;
/** Adds `.*` to each end of an alternative that has no anchor, so that a full match finds what a search did. */
const convertSearchToFullMatch = (source) => {
    const regex = (0,parse/* parsePortableRegex */.KZ)(source);
    if (!regex.ok)
        return source;
    const getPadding = (node, anchor) => node !== undefined && [anchor, '.*'].includes((0,format/* formatRegexAlternatives */.Je)([[node]])) ? '' : '.*';
    const alternatives = regex.value.alternatives.map((nodes) => `${getPadding(nodes[0], '^')}${(0,format/* formatRegexAlternatives */.Je)([nodes])}${getPadding(nodes.at(-1), '$')}`);
    return `${regex.value.ignoresCase ? parse/* IGNORE_CASE_FLAG */.hf : ''}${alternatives.join('|')}`;
};
/** Builds a regex for the whole header value. Returns '' if the matcher is empty. */
const convertMatcherToRegex = ({ exact, prefix, suffix, regex }, router) => {
    if (exact)
        return (0,parse/* escapePortableRegexText */.Jz)(exact);
    if (regex)
        return SEARCHING_ROUTERS.includes(router) ? convertSearchToFullMatch(regex) : regex;
    const literal = (0,parse/* escapePortableRegexText */.Jz)(prefix || suffix || '');
    if (literal === '')
        return '';
    // Flagger writes both a prefix and a suffix as Contour's `contains` (flagger 15bd6ad5, pkg/router/contour.go).
    if (router === 'contour')
        return `.*${literal}.*`;
    return prefix ? `${literal}.*` : `.*${literal}`;
};
const convertCookieMatcher = (matcher, router) => {
    const [, name, value = ''] = SINGLE_COOKIE_PATTERN.exec(matcher.exact || matcher.regex || '') ?? [];
    if (name !== undefined)
        return formatExactMatch('cookie', name, value);
    if (!matcher.exact)
        return formatPatternMatch('cookie', 'regex', convertMatcherToRegex(matcher, router));
    // For ingress-nginx, `exact` is the cookie's name (flagger 1.44.0, pkg/router/ingress.go). For other routers, `exact`
    // is the whole Cookie header.
    return router === 'nginx' ? formatExactMatch('cookie', matcher.exact, 'always') : null;
};
/** Returns null if the input would be rejected. `router` is the other tool's name for the router that it configured. */
const toMatchInput = (header, matcher, router) => {
    if (release_header_routing/* RESERVED_HEADERS */.wf.includes(header.toLowerCase()))
        return null;
    if (header.toLowerCase() === 'cookie')
        return convertCookieMatcher(matcher, router);
    // An ALB reads `*` in an exact value as a wildcard, and the `alb` router takes no regex.
    if (router === 'alb') {
        const { exact = '', prefix = '' } = matcher;
        return (formatExactMatch('header', header, exact) ??
            formatPatternMatch(header, 'prefix', exact.endsWith('*') ? exact.slice(0, -1) : prefix));
    }
    const regex = convertMatcherToRegex(matcher, router);
    const { prefix = '' } = matcher;
    const isPrefix = regex === `${(0,parse/* escapePortableRegexText */.Jz)(prefix)}.*`;
    return (formatExactMatch('header', header, regex.replace(/^\^(.*)\$$/, '$1')) ??
        (isPrefix ? formatPatternMatch(header, 'prefix', prefix) : null) ??
        formatPatternMatch(header, 'regex', regex));
};

;// CONCATENATED MODULE: ./lib/migrate/flagger/steps.js



// Converts a Canary's steps. The scheduling and its defaults follow flagger 1.44.0, pkg/controller/scheduler.go.
const MIN_INTERVAL_MS = 10_000;
const ITERATIONS_WITHOUT_ROUTER = 10;
const GATE_WEBHOOK_TYPES = ['confirm-promotion', 'confirm-traffic-increase'];
const WEIGHT_FIELDS = 'stepWeight stepWeights maxWeight';
const readFlaggerIntervalMs = (analysis) => Math.max(MIN_INTERVAL_MS, analysis.duration('interval') ?? ONE_MINUTE_MS);
const hasApprovalGate = (webhookTypes) => webhookTypes.some((type) => GATE_WEBHOOK_TYPES.includes(type));
/**
 * Converts a Flagger Canary's weights to steps. `stepWeight` overrides `stepWeights`, and is added repeatedly until the
 * maximum weight is reached or exceeded.
 */
const convertStepWeights = (analysis) => {
    const weightFields = analysis.items('stepWeights');
    const listedWeights = weightFields.flatMap((field) => field.number() ?? []);
    const step = Math.floor(analysis.number('stepWeight') ?? 0);
    const maxWeight = Math.min(100, listedWeights.at(-1) ?? (analysis.number('maxWeight') || 100));
    const weights = step > 0 ? Array.from({ length: Math.ceil(maxWeight / step) }, (_, index) => (index + 1) * step) : listedWeights;
    const sourceFields = [...weightFields, ...['stepWeight', 'maxWeight', 'iterations'].map((key) => analysis.get(key))];
    return {
        steps: weights.map((weight) => ({ weight: Math.min(100, weight), intervalMs: readFlaggerIntervalMs(analysis) })),
        rows: [
            ...sourceFields.filter((field) => field.number() !== null).map((field) => Row.converted(field, 'The weights.')),
            ...applyFieldMappings(analysis, [
                [
                    'match',
                    Row.unsupported,
                    'Weights apply to all requests on the route. Use `match` to start with selected users.',
                ],
            ]),
        ],
    };
};
/**
 * Converts Flagger's A/B test conditions to the `match` input. Flagger accepts a request that matches all headers of
 * any one condition. Only one condition with a single header or cookie is converted. An exact value is preferred,
 * because a pattern usually exposes more users.
 */
const convertMatchConditions = (match, provider) => {
    const routings = match.items().map((condition) => {
        const [header, ...otherHeaders] = condition.children('headers');
        if (header === undefined || otherHeaders.length > 0 || condition.children().length > 1)
            return null;
        return toMatchInput(header.key, readHeaderMatcher(header), provider);
    });
    const exactIndex = routings.findIndex((headerRouting) => headerRouting !== null && isExactMatchInput(headerRouting));
    const chosenIndex = exactIndex >= 0 ? exactIndex : routings.findIndex((headerRouting) => headerRouting !== null);
    const text = 'Converted to `match`. Matched users are not a random sample, so their metrics are reported but only a total failure triggers a rollback.';
    return match.items().map((condition, index) => {
        if (index === chosenIndex)
            return Row.changed(condition, text, { match: routings[index] ?? '' });
        const advice = routings[index] === null
            ? SINGLE_MATCH_NOTE
            : `\`match\` takes one condition. To use this one instead, set it to \`${routings[index]}\`.`;
        return Row.manual(condition, `Not converted. ${advice}`);
    });
};
const convertIterations = (analysis, iterations, provider) => {
    const intervalMs = iterations * readFlaggerIntervalMs(analysis);
    const matchRows = convertMatchConditions(analysis.get('match'), provider);
    const hasHeaderRouting = matchRows.some(({ status }) => status === 'changed');
    const text = hasHeaderRouting
        ? `Matched users get the canary for this many intervals. Then ${FALLBACK_WEIGHT_PERCENT}% of all traffic gets it for the same time, with analysis.`
        : `Flagger sent no general traffic to the canary. Now it gets ${FALLBACK_WEIGHT_PERCENT}% for this many intervals, and is compared with stable.`;
    const weights = hasHeaderRouting ? [0, FALLBACK_WEIGHT_PERCENT] : [FALLBACK_WEIGHT_PERCENT];
    return {
        steps: weights.map((weight) => ({ weight, intervalMs })),
        rows: [
            Row.changed(analysis.get('iterations'), text),
            ...matchRows,
            ...applyFieldMappings(analysis, [
                [WEIGHT_FIELDS, Row.converted, 'Flagger also ignores this when `iterations` is set.'],
            ]),
        ],
    };
};
const convertMirrorSettings = (analysis, provider) => {
    if (!analysis.isTrue('mirror'))
        return applyFieldMappings(analysis, [['mirror mirrorWeight', Row.converted, 'Disabled.']]);
    // Flagger's A/B testing code (`runAB`) never mirrors traffic.
    if ((analysis.number('iterations') ?? 0) > 0 && analysis.items('match').length > 0)
        return applyFieldMappings(analysis, [
            ['mirror mirrorWeight', Row.converted, 'Flagger also ignores this in an A/B test.'],
        ]);
    if (!['istio', 'gatewayapi', ''].includes(provider))
        return applyFieldMappings(analysis, [
            ['mirror mirrorWeight', Row.unsupported, 'Traffic mirroring requires Istio or Gateway API.'],
        ]);
    const config = { mirror: `${analysis.number('mirrorWeight') || 100}%`, allow: ['repeated-requests'] };
    return [
        Row.changed(analysis.get('mirror'), 'Converted to `mirror`, which runs for one interval before the canary gets users.', config),
        ...applyFieldMappings(analysis, [['mirrorWeight', Row.converted, '`mirror`']]),
    ];
};
/**
 * Converts a Flagger Canary without a router, which Flagger always runs as blue-green. Flagger analyses metrics before
 * the traffic switch. The converted release analyses them after the switch, for the same duration.
 */
const convertBlueGreenSteps = (analysis, webhookTypes) => {
    const durationMs = (analysis.number('iterations') || ITERATIONS_WITHOUT_ROUTER) * readFlaggerIntervalMs(analysis);
    return [
        ...buildSelectorSwitchRows(analysis, durationMs, durationMs, hasApprovalGate(webhookTypes)),
        ...applyFieldMappings(analysis, [
            ['iterations', Row.converted, 'The steps.'],
            [`${WEIGHT_FIELDS} match`, Row.converted, 'Flagger also ignores this without a router.'],
        ]),
    ];
};
const convertRouterBasedSteps = (analysis, webhookTypes, provider) => {
    const iterations = analysis.number('iterations') ?? 0;
    const { steps, rows } = iterations > 0 ? convertIterations(analysis, iterations, provider) : convertStepWeights(analysis);
    const gatedSteps = steps.map((step, index) => ({
        ...step,
        needsApproval: webhookTypes.includes('confirm-traffic-increase') ||
            (index === steps.length - 1 && webhookTypes.includes('confirm-promotion')),
    }));
    return [...rows, ...convertStepsToConfigRows(analysis, gatedSteps, hasApprovalGate(webhookTypes))];
};
const STICKY_NOTE = 'Converted to `sticky: true`, which pins users to either version until the weight is 100%. The cookie has a generated name and fixed attributes, so an app that reads it by name must change.';
const convertSessionAffinity = (affinity, provider) => {
    if (!affinity.isSet())
        return [];
    if (!['istio', 'gatewayapi', ''].includes(provider))
        return [Row.converted(affinity, 'Flagger also ignores this with this provider.')];
    const routerNote = provider === 'istio' ? '' : ' The plan checks that your router supports it.';
    return [Row.changed(affinity, `${STICKY_NOTE}${routerNote}`, { sticky: true })];
};
const convertFlaggerSteps = (analysis, provider) => {
    const webhookTypes = analysis.items('webhooks').map((hook) => hook.text('type'));
    const interval = analysis.get('interval');
    const rows = [];
    if (provider === 'kubernetes')
        rows.push(...convertBlueGreenSteps(analysis, webhookTypes));
    else
        rows.push(...convertRouterBasedSteps(analysis, webhookTypes, provider));
    if (interval.duration() !== null)
        rows.push(Row.converted(interval, '`interval`'));
    rows.push(...convertMirrorSettings(analysis, provider), ...convertSessionAffinity(analysis.get('sessionAffinity'), provider));
    return rows;
};

;// CONCATENATED MODULE: ./lib/migrate/flagger/metrics.js














const SUCCESS_RATE_METRIC = 'request-success-rate';
const DURATION_METRIC = 'request-duration';
const PRESETS_BY_PROVIDER = {
    istio: 'istio',
    linkerd: 'linkerd',
    contour: 'contour',
    traefik: 'traefik',
    nginx: 'nginx',
    kubernetes: 'http',
    gatewayapi: 'http',
};
/**
 * The latency histogram for each metrics preset. Flagger computes its 99th percentile from these series
 * (pkg/metrics/observers), so they exist wherever Flagger's built-in latency metric works.
 */
const HISTOGRAMS_BY_PRESET = {
    istio: 'istio_request_duration_milliseconds_bucket{reporter="destination", destination_workload_namespace="{{namespace}}", destination_workload="{{deployment}}"}',
    linkerd: 'response_latency_ms_bucket{direction="inbound", namespace="{{namespace}}", deployment="{{deployment}}"}',
    contour: 'envoy_cluster_upstream_rq_time_bucket{envoy_cluster_name=~"{{namespace}}_{{service}}_[^_]+"}',
    traefik: 'traefik_service_request_duration_seconds_bucket{service=~"{{namespace}}-{{service}}-[^-]+@kubernetescrd"}',
    http: 'http_request_duration_seconds_bucket{kubernetes_namespace="{{namespace}}", kubernetes_pod_name=~"{{pods}}"}',
};
const isFlaggerBuiltInMetric = (metric, ...names) => names.includes(metric.text('name')) && !metric.isSet('templateRef') && metric.text('query') === '';
/** Flagger's older `threshold` field is a minimum for the success rate, and a maximum for all other metrics. */
const readMetricThresholds = (metric) => {
    const range = metric.get('thresholdRange');
    if (range.isSet()) {
        const min = range.number('min');
        const max = range.number('max');
        return { ...(min === null ? {} : { min }), ...(max === null ? {} : { max }) };
    }
    const threshold = metric.isSet('threshold') ? metric.number('threshold') : 0;
    if (threshold === null)
        return {};
    return isFlaggerBuiltInMetric(metric, SUCCESS_RATE_METRIC) ? { min: threshold } : { max: threshold };
};
const listThresholdFields = (metric) => [metric.get('threshold'), metric.get('thresholdRange', 'min'), metric.get('thresholdRange', 'max')].filter((field) => field.number() !== null);
const convertCommonMetricFields = (metric, convertThreshold = (field) => Row.converted(field, 'The threshold.')) => [
    ...listThresholdFields(metric).map(convertThreshold),
    ...applyFieldMappings(metric, [
        [
            'name templateRef.name templateRef.namespace templateRef.kind templateRef.apiVersion templateVariables',
            Row.converted,
            '`metrics`',
        ],
        [
            'interval',
            Row.changed,
            'Rates and ratios cover the time since the weight was set. Functions such as `increase` keep their range.',
        ],
    ]),
];
const buildMetricTimingConfig = ({ analysis }) => ({
    every: (0,durations/* formatDurationInput */.Y_)(readFlaggerIntervalMs(analysis)),
    'failed-checks': analysis.number('threshold') || 1,
});
const convertRequestDurationMetric = (metric, preset, context) => {
    const histogram = getOwnProperty(HISTOGRAMS_BY_PRESET, preset);
    const limits = readMetricThresholds(metric);
    if (histogram === undefined || Object.keys(limits).length === 0)
        return convertCommonMetricFields(metric, (field) => Row.unsupported(field, `The preset compares latency with stable instead of a fixed threshold. To count slower requests as failures in that comparison, set \`bound\` on the preset to a bucket boundary, such as \`500ms\`.${preset === 'nginx' ? '' : ' To keep the threshold, add a `query` with `max`.'}`));
    const query = `histogram_quantile(0.99, sum by (le) (rate(${histogram}[{{window}}])))${histogram.includes('_seconds') ? ' * 1000' : ''}`;
    const metrics = [
        { name: DURATION_METRIC, language: 'promql', query, ...limits, unit: 'ms', ...buildMetricTimingConfig(context) },
    ];
    return [Row.converted(metric.get('name'), '`metrics`', { metrics }), ...convertCommonMetricFields(metric)];
};
/** One preset replaces both of Flagger's built-in metrics, `request-success-rate` and `request-duration`. */
const convertBuiltInMetrics = (metrics, context) => {
    const preset = getOwnProperty(PRESETS_BY_PROVIDER, context.provider) ?? 'auto';
    const successMetrics = metrics.filter((metric) => isFlaggerBuiltInMetric(metric, SUCCESS_RATE_METRIC));
    const minSuccessRate = Math.max(0, ...successMetrics.map((metric) => readMetricThresholds(metric).min ?? 0));
    const hasCeiling = minSuccessRate > 0 && minSuccessRate < 100;
    const config = {
        metrics: [{ preset, ...(hasCeiling ? { ceiling: formatPercentSetting(100 - minSuccessRate) } : {}) }],
    };
    const convertThreshold = (field) => {
        if (hasCeiling && field.number() === minSuccessRate)
            return Row.changed(field, COMPARED_WITH_STABLE_NOTE);
        return Row.unsupported(field, "This threshold cannot be converted to a `ceiling`. The canary's error rate is compared with stable's.");
    };
    const rows = [];
    for (const metric of metrics) {
        rows.push(Row.converted(metric.get('name'), '`metrics`', config));
        if (successMetrics.includes(metric))
            rows.push(...convertCommonMetricFields(metric, convertThreshold));
        else
            rows.push(...convertRequestDurationMetric(metric, preset, context));
    }
    return rows;
};
/**
 * Substitutes Flagger's template variables into the query. They are defined by `TemplateFunctions` in
 * pkg/apis/flagger/v1beta1/metric.go.
 */
const buildThresholdMetric = (metric, queryField, context) => {
    const { spec, names } = context;
    const values = {
        name: spec.source.name,
        namespace: '{{namespace}}',
        target: names.deployment,
        service: getApexServiceName(spec),
        ingress: spec.text('ingressRef', 'name') || names.deployment,
        route: spec.text('routeRef', 'name') || names.deployment,
        interval: '{{window}}',
    };
    const query = substituteTemplateVariables(queryField.text(), (name) => {
        const templateVariable = metric.get('templateVariables', name.replace(/^variables\./, ''));
        return getOwnProperty(values, name) ?? (templateVariable.isSet() ? templateVariable.text() : null);
    });
    if (!query.ok)
        return query;
    return (0,units.ok)({
        name: metric.text('name'),
        queryField,
        query: query.value,
        limits: readMetricThresholds(metric),
        timingConfig: buildMetricTimingConfig(context),
        isDryRun: false,
        queryWindow: (0,durations/* formatDurationInput */.Y_)(metric.duration('interval') ?? ONE_MINUTE_MS),
    });
};
const convertFlaggerPrometheusProvider = (provider) => [
    convertAddress(provider.get('address')),
    ...[provider.get('secretRef'), provider.get('headers')].filter((field) => field.isSet()).map(buildHeadersRow),
    ...applyFieldMappings(provider, [['type', Row.converted, '`prometheus`']]),
    ...convertSkipTls(provider.get('insecureSkipVerify')),
];
const isPrometheusProvider = (provider) => ['', 'prometheus'].includes(provider.text('type'));
/**
 * Converts a custom Flagger metric for its metrics provider. `holder` is the field that contains the query: either the
 * MetricTemplate's `spec` or the metric itself.
 */
const convertMetricByProvider = (metric, holder, context) => {
    if (holder.text('query') === '')
        return (0,units/* problem */.CC)('it has no query and is not a Flagger built-in');
    const thresholdMetric = buildThresholdMetric(metric, holder.get('query'), context);
    if (!thresholdMetric.ok)
        return thresholdMetric;
    const provider = holder.get('provider');
    if (isPrometheusProvider(provider))
        return convertPrometheusMetric(thresholdMetric.value, context);
    const sourceProvider = {
        type: provider.text('type'),
        field: provider,
        address: provider.text('address'),
        hasCredentials: provider.isSet('secretRef'),
    };
    const conversion = sourceProvider.type === 'externalmetrics'
        ? convertExternalMetric(thresholdMetric.value, context)
        : convertVendorMetric(thresholdMetric.value, sourceProvider, context);
    if (!conversion.ok)
        return conversion;
    return (0,units.ok)([
        ...conversion.value,
        ...applyFieldMappings(provider, [['type address secretRef', Row.converted, 'The metrics provider.']]),
    ]);
};
const convertCustomMetric = (metric, context) => {
    const reference = metric.get('templateRef');
    const name = reference.text('name');
    const template = findReferencedSource(context.migrationContext.sources, metric.source, METRIC_TEMPLATE_KIND, name, reference.text('namespace') || undefined);
    if (reference.isSet() && template === null)
        return [buildMissingReferenceRow(metric, METRIC_TEMPLATE_KIND.kind, name)];
    const holder = template === null ? metric : getSpecField(template);
    const provider = holder.get('provider');
    const providerRows = template !== null && isPrometheusProvider(provider) ? convertFlaggerPrometheusProvider(provider) : [];
    const conversion = convertMetricByProvider(metric, holder, context);
    if (conversion.ok)
        return [...conversion.value, ...convertCommonMetricFields(metric), ...providerRows];
    return [
        ...[metric, holder].map((field) => buildSkippedMetricRow(field, metric.text('name'), conversion.problem)),
        ...providerRows,
    ];
};
const convertFlaggerMetrics = (context) => {
    const { spec, analysis, migrationContext } = context;
    const metrics = analysis.items('metrics');
    const builtInMetrics = metrics.filter((metric) => isFlaggerBuiltInMetric(metric, SUCCESS_RATE_METRIC, DURATION_METRIC));
    const customRows = metrics
        .filter((metric) => !builtInMetrics.includes(metric))
        .flatMap((metric) => convertCustomMetric(metric, context));
    const server = resolveFlaggerMetricsServer(spec, migrationContext.sources);
    const rows = [...convertBuiltInMetrics(builtInMetrics, context), ...customRows];
    // A metric without a MetricTemplate queries Flagger's metrics server. If the server's address is unknown, the
    // address from a MetricTemplate is used.
    const usesMetricsServer = metrics.some((metric) => !metric.isSet('templateRef'));
    const hasTemplateAddress = customRows.some(({ addedConfig, addedInputs }) => 'prometheus' in { ...addedConfig, ...addedInputs });
    if (usesMetricsServer && (server !== '' || !hasTemplateAddress)) {
        rows.push(convertAddress(spec.get('metricsServer'), server));
    }
    else {
        rows.push(...applyFieldMappings(spec, [['metricsServer', Row.converted, 'No metric uses it.']]));
    }
    const thresholdNote = 'Converted to `failed-checks`, counted separately for each `query`. Error rate and latency metrics and `checks` do not need it, and roll back as soon as there is enough evidence.';
    rows.push(...applyFieldMappings(analysis, [['threshold', Row.changed, thresholdNote]]));
    return metrics.length === 0 ? rows : withFallbackMetricsPreset(analysis.get('metrics'), rows, server);
};
/**
 * An external metric's query has the form `NAMESPACE/NAME?labelSelector=…`. Source: flagger 1.44.0,
 * pkg/metrics/providers/externalmetrics.go.
 */
const EXTERNAL_QUERY_PATTERN = /^(?:[^/?]*\/)?([^/?]+)(?:\?(.*))?$/;
const convertExternalMetric = ({ name, queryField, query, limits, timingConfig }, conversionContext) => {
    const [, external, search] = EXTERNAL_QUERY_PATTERN.exec(query) ?? [];
    if (external === undefined)
        return (0,units/* problem */.CC)('its query is not in the form `NAMESPACE/NAME?labelSelector=…`');
    const { deployment, services } = conversionContext.names;
    const labels = (new URLSearchParams(search).get('labelSelector') ?? '').replace(/(?<==)[\w.-]+/g, (value) => {
        if (value === deployment)
            return '{{deployment}}';
        return services.includes(value) ? '{{service}}' : value;
    });
    const metrics = [{ name, external, ...(labels === '' ? {} : { labels }), ...limits, ...timingConfig }];
    const text = "Converted to `external`, read from the API server in the release's namespace. Check that `labels` distinguishes canary from stable.";
    return validateConvertedMetric([Row.changed(queryField, text, { metrics })], conversionContext);
};

// EXTERNAL MODULE: ./lib/base/model/load.js
var load = __webpack_require__(14439);
// EXTERNAL MODULE: ./lib/base/util/pod-path.js
var pod_path = __webpack_require__(18405);
;// CONCATENATED MODULE: ./lib/migrate/flagger/load.js
// Converts the `hey` commands of Flagger's load tester to the `load` input.






const LOAD_TOOL_PATTERN = /^(?:hey|ghz|wrk2?|k6|vegeta|ab|fortio|siege)\s/;
const getWebhookCommand = (hook) => hook.text('metadata', 'cmd');
const isLoadTestWebhook = (hook) => ['', 'rollout', 'pre-rollout'].includes(hook.text('type')) && LOAD_TOOL_PATTERN.test(getWebhookCommand(hook));
// These flags and defaults are those of `hey`. Source: rakyll/hey 0003fee, hey.go.
const HEY_VALUE_FLAGS = ['z', 'n', 'c', 'q', 'm', 'H', 'A', 'T', 't', 'o', 'd', 'D', 'a', 'host', 'cpus'];
const HEY_BOOLEAN_FLAGS = ['disable-keepalive', 'disable-compression', 'disable-redirects'];
const HEY_DEFAULT_WORKERS = 50;
const HEY_DEFAULT_TIMEOUT_SECONDS = 20;
const MAX_TIMEOUT_SECONDS = 30;
/** The request rate for the `load` input if the converted `hey` command has no rate limit. */
const FALLBACK_REQUESTS_PER_SECOND = 5;
const SHELL_WORD_PATTERN = /(?:'[^']*'|"[^"$`\\]*"|[^\s'"$`\\;&|<>()])+/g;
/**
 * Parses a command line of the `hey` load generator. Returns null if it runs another tool, needs a shell, has an
 * unknown flag, or lacks an `http:` URL.
 */
const parseHeyCommand = (command) => {
    const text = command.replaceAll('\\\n', ' ');
    const [tool, ...words] = (text.match(SHELL_WORD_PATTERN) ?? []).map((word) => word.replace(/'([^']*)'|"([^"]*)"/g, '$1$2'));
    const url = words.pop() ?? '';
    if (tool !== 'hey' || text.replace(SHELL_WORD_PATTERN, '').trim() !== '' || !/^http:/.test(url) || !URL.canParse(url))
        return null;
    const flags = [];
    while (words.length > 0) {
        const [, name = '', inlineValue] = /^--?([\w-]+)(?:=(.*))?$/s.exec(words.shift() ?? '') ?? [];
        const value = HEY_VALUE_FLAGS.includes(name) ? (inlineValue ?? words.shift()) : undefined;
        if (value !== undefined)
            flags.push([name, value]);
        else if (!HEY_BOOLEAN_FLAGS.includes(name))
            return null;
    }
    return { flags, url: new URL(url) };
};
const getHeyFlagValue = ({ flags }, name) => flags.findLast(([flagName]) => flagName === name)?.[1] ?? '';
const getHeyHttpMethod = (hey) => getHeyFlagValue(hey, 'm').toUpperCase() || 'GET';
const listHeyHeaders = ({ flags }) => flags.filter(([name, value]) => ['H', 'A'].includes(name) && !/^host:/i.test(value)).map(([, value]) => value);
const targetsServiceDirectly = ({ url }, spec) => [getApexServiceName(spec), `${getApexServiceName(spec)}-canary`].includes(url.hostname.split('.')[0] ?? '');
/**
 * Reads a Flagger webhook's `hey` command, or returns the reason why the `load` input cannot express it. The reason
 * never quotes URL parameters, bodies or headers, which can hold secrets.
 */
const readConvertibleHeyCommand = (hook) => {
    // `load` runs until the last step, so the duration and the number of requests may be anything.
    const command = getWebhookCommand(hook).replace(/(\s--?[zn][\s=]+["']?)\{\{[^{}]*\}\}/g, '$1X');
    if (command.includes('{{'))
        return (0,units/* problem */.CC)('It has a template variable. Render it first, or list its requests in `load`');
    const hey = parseHeyCommand(command);
    const spec = getSpecField(hook.source);
    if (hey === null)
        return (0,units/* problem */.CC)('Only a single `hey` command over HTTP converts. List its requests in `load`, or run it as a Job in `checks`');
    if (!['GET', 'HEAD'].includes(getHeyHttpMethod(hey)) ||
        getHeyFlagValue(hey, 'd') !== '' ||
        getHeyFlagValue(hey, 'D') !== '')
        return (0,units/* problem */.CC)('`load` also sends each request to stable. If that is safe, add it with its `method` and `body`');
    if (hey.url.username !== '' ||
        getHeyFlagValue(hey, 'a') !== '' ||
        listHeyHeaders(hey).some((header) => /^authorization:/i.test(header)))
        return (0,units/* problem */.CC)('The API server does not forward `Authorization`. Add it to `load`, with `load-url` and `load-headers`');
    if (hey.url.search !== '' || !(0,pod_path/* isSafePodProxyPath */.a)(hey.url.pathname))
        return (0,units/* problem */.CC)('Its URL has parameters, which may be secret, or special characters. Add its path to `load`');
    if (targetsServiceDirectly(hey, spec) &&
        (hey.url.port || '80') !== (spec.text('service', 'port') || hey.url.port || '80'))
        return (0,units/* problem */.CC)("It does not use the Service's main port. Add it to `load`, with the pod's `port`");
    return (0,units.ok)(hey);
};
const LOAD_NOT_COUNTED_NOTE = 'They do not count for `metrics`: if the service has no users, remove `metrics` or set `on-no-data: ignore`.';
const convertHeyCommandToLoad = (hook, hey, maxRate) => {
    // The `-q` flag of `hey` limits the rate of each worker, and `-c` sets the number of workers.
    const requestedRate = Math.ceil((parseFiniteNumber(getHeyFlagValue(hey, 'q')) ?? 0) *
        (parseFiniteNumber(getHeyFlagValue(hey, 'c')) ?? HEY_DEFAULT_WORKERS));
    const rate = Math.min(maxRate, requestedRate > 0 ? requestedRate : FALLBACK_REQUESTS_PER_SECOND);
    const seconds = Math.min(MAX_TIMEOUT_SECONDS, (parseFiniteNumber(getHeyFlagValue(hey, 't')) ?? HEY_DEFAULT_TIMEOUT_SECONDS) || Infinity);
    const method = getHeyHttpMethod(hey) === 'GET' ? {} : { method: getHeyHttpMethod(hey) };
    const request = { path: hey.url.pathname, ...method, rate, within: `${seconds}s` };
    const previousRate = requestedRate > 0 ? requestedRate : 'unlimited';
    const rateNote = rate === requestedRate ? '' : ` (was ${previousRate})`;
    const text = `Converted to \`load\`, which sends ${rate} requests/s${rateNote} to each version until the last step, through \`pods/proxy\`, and compares the responses. ${LOAD_NOT_COUNTED_NOTE}`;
    const config = { load: [request] };
    const hasHeaders = listHeyHeaders(hey).length > 0;
    const tasks = [];
    if (!targetsServiceDirectly(hey, getSpecField(hook.source))) {
        tasks.push('Requests bypass the router, so check that the pods serve this path.');
    }
    if (hasHeaders)
        tasks.push('Create the secret `LOAD_HEADERS` with one `Name: value` per line.');
    if (tasks.length === 0)
        return Row.changed(hook, text, config);
    return {
        ...Row.manual(hook, [...tasks, text].join(' '), config),
        ...(hasHeaders && { addedInputs: { 'load-headers': toActionsExpression('secrets.LOAD_HEADERS') } }),
    };
};
/** Converts Flagger's load test webhooks to the `load` input. They share its maximum request rate equally. */
const convertLoadTestWebhooks = (hooks, provider) => {
    if (provider === 'knative')
        return hooks.map((hook) => Row.manual(hook, '`load` does not support Knative. Run the load test as a Job in `checks`.'));
    const loadTests = hooks.map((hook) => ({ hook, hey: readConvertibleHeyCommand(hook) }));
    const maxRate = Math.max(1, Math.floor(load/* MAX_LOAD_RATE */.FG.proxy / loadTests.filter(({ hey }) => hey.ok).length));
    return loadTests.map(({ hook, hey }) => {
        if (!hey.ok)
            return Row.manual(hook, `The load test is not converted. ${hey.problem}.`);
        return convertHeyCommandToLoad(hook, hey.value, maxRate);
    });
};

;// CONCATENATED MODULE: ./lib/migrate/flagger/webhooks.js





const MOVE_TEST_ADVICE = 'Move this test to a Job or workflow, and add it to `checks`';
const GATE_WEBHOOK_NOTE = `The gate webhook is not called. ${APPROVAL_STEP_NOTE}`;
/** The report note for each `type` of Flagger webhook. Source: flagger 1.44.0, pkg/controller/scheduler_hooks.go. */
const WEBHOOK_MAPPINGS = {
    'confirm-rollout': [Row.manual, APPROVAL_BEFORE_JOB_NOTE],
    'pre-rollout': [Row.manual, `${MOVE_TEST_ADVICE}, with \`at: start\`.`],
    rollout: [Row.manual, `${MOVE_TEST_ADVICE}. It runs at each weight.`],
    'confirm-traffic-increase': [Row.changed, `${GATE_WEBHOOK_NOTE} The first weight needs no approval.`],
    'confirm-promotion': [Row.changed, GATE_WEBHOOK_NOTE],
    'post-rollout': [Row.manual, 'Call it from a step after the release, using `if: always()` and the `status` output.'],
    rollback: [Row.manual, 'The webhook is not called. Have that system send `/canary abort` or `command: abort`.'],
};
/**
 * Matches a plain `curl` GET, optionally piped to `grep` for a word in the response. URLs with parameters do not match,
 * because a parameter may hold a token.
 */
const SIMPLE_CURL_PATTERN = /^curl(?: +-[sSf]+)* +http:\/\/([a-z0-9-]+)[a-z0-9.-]*(?::(\d+))?(\/[\w/.-]*)?(?: *\| *grep(?: -q)? +(\w+))?$/;
const convertFlaggerWebhook = (hook, canaryService) => {
    const type = hook.text('type') || 'rollout';
    if (type === 'event')
        return [convertAlertProvider(hook, type)];
    const command = ['rollout', 'pre-rollout'].includes(type) ? hook.text('metadata', 'cmd') : '';
    const servicePort = getSpecField(hook.source).text('service', 'port');
    const [, host, port = servicePort, path = '/', body] = SIMPLE_CURL_PATTERN.exec(command) ?? [];
    if (host === canaryService && port === servicePort) {
        const checks = [{ path, ...(body === undefined ? {} : { body }) }];
        return [
            Row.changed(hook, 'Converted to `checks`. The canary pods are probed at the start and at each weight, which needs `get` on `pods/proxy`.', { checks }),
        ];
    }
    const mapping = getOwnProperty(WEBHOOK_MAPPINGS, type);
    if (mapping === undefined)
        return [];
    const [buildRow, text] = mapping;
    return [buildRow(hook, text)];
};
const convertFlaggerWebhooks = (analysis, canaryService, provider) => {
    const hooks = analysis.items('webhooks');
    return [
        ...hooks.filter((hook) => !isLoadTestWebhook(hook)).flatMap((hook) => convertFlaggerWebhook(hook, canaryService)),
        ...convertLoadTestWebhooks(hooks.filter(isLoadTestWebhook), provider),
    ];
};

;// CONCATENATED MODULE: ./lib/migrate/flagger/canary.js









const convertFlaggerAlerts = (analysis, { sources }) => analysis.items('alerts').flatMap((alert) => {
    const name = alert.text('providerRef', 'name');
    const provider = findReferencedSource(sources, alert.source, ALERT_PROVIDER_KIND, name, alert.text('providerRef', 'namespace') || undefined);
    if (provider === null)
        return [buildMissingReferenceRow(alert, ALERT_PROVIDER_KIND.kind, name)];
    const spec = getSpecField(provider);
    return [
        convertAlertProvider(spec.get('type'), spec.text('type')),
        ...applyFieldMappings(spec, [
            ['address secretRef channel', Row.converted, 'Not read. A repository secret holds the destination.'],
            ['username', Row.unsupported, "Messages use the webhook's own name."],
            ['proxy', Row.manual, 'Set `HTTPS_PROXY` on the job.'],
        ]),
        ...applyFieldMappings(alert, [
            ['name providerRef', Row.converted, 'See its AlertProvider.'],
            ['severity', Row.unsupported, 'Notifications cannot be filtered by severity.'],
        ]),
    ];
});
// The Canary's fields are defined in flagger 1.44.0, pkg/apis/flagger/v1beta1/canary.go.
const SPEC_FIELD_MAPPINGS = [
    [
        'autoscalerRef.apiVersion autoscalerRef.kind autoscalerRef.name',
        Row.converted,
        'The autoscaler is discovered and held during the rollout.',
    ],
    [
        'autoscalerRef.primaryScalerQueries autoscalerRef.primaryScalerReplicas',
        Row.manual,
        "There is no primary with its own autoscaler. Before the cutover, copy these values to your autoscaler, adapted to the Deployment's pods.",
    ],
    ['upstreamRef', Row.manual, "Add these settings to your Service's Upstream."],
    ['revertOnDeletion', Row.converted, 'Not needed, because nothing stays in the cluster.'],
];
const SERVICE_FIELD_MAPPINGS = [
    [
        'port portName targetPort appProtocol trafficDistribution portDiscovery headless apex',
        Row.manual,
        'Flagger generated the Service from this. Add the Service to your manifests.',
    ],
    [
        'timeout backendTimeout gateways gatewayRefs hosts delegation trafficPolicy match rewrite retries headers mirror corsPolicy meshName backends',
        Row.manual,
        'Flagger generated the route from this. Add the route to your manifests. The action only changes its weights.',
    ],
    [
        'primary canary unmanagedMetadata',
        Row.unsupported,
        "There is no primary, and the canary's Service is a copy of yours.",
    ],
];
const ANALYSIS_FIELD_MAPPINGS = [
    ['stepWeightPromotion', Row.changed, 'Traffic returns to the updated stable in two analysed steps, 20% and 100%.'],
    ['primaryReadyThreshold canaryReadyThreshold', Row.unsupported, 'The ready threshold is not configurable.'],
];
/** Flagger's v1alpha3 API calls this field `canaryAnalysis` instead of `analysis`. */
const getCanaryAnalysisField = (spec) => {
    const analysis = spec.get('analysis');
    const legacyAnalysis = spec.get('canaryAnalysis');
    return !analysis.isSet() && legacyAnalysis.isSet() ? legacyAnalysis : analysis;
};
const convertBooleanField = (field, text, addedInputs = {}) => {
    if (!field.isSet())
        return [];
    if (!field.isTrue())
        return [Row.converted(field, 'Disabled.')];
    return [{ ...Row.changed(field, text), addedInputs }];
};
const convertCanarySpec = (spec, context) => {
    const target = spec.get('targetRef');
    const deployment = target.text('name');
    if (deployment === '')
        return [buildIncompleteObjectRow(spec, '`targetRef`')];
    const isKnative = target.text('apiVersion').startsWith('serving.knative.dev/');
    const unsupportedRow = isKnative ? null : checkWorkloadKindSupported(target);
    if (unsupportedRow !== null)
        return [unsupportedRow];
    const provider = isKnative ? 'knative' : detectFlaggerMeshProvider(spec, context.sources);
    const analysis = getCanaryAnalysisField(spec);
    const canaryService = `${getApexServiceName(spec)}-canary`;
    const names = {
        deployment,
        services: [getApexServiceName(spec), canaryService],
        appLabelValues: listSelectorLabelValues(spec.source, deployment, context),
        canaryOnlyLabels: {},
        canaryService,
        sharesOneService: provider === 'kubernetes',
        switchesSelector: provider === 'kubernetes',
    };
    return [
        ...convertDeploymentReference(target, context, isKnative ? 'ksvc/' : ''),
        convertSourceNamespace(spec.source),
        ...convertFlaggerRouting(spec, provider),
        ...convertProgressDeadline(spec),
        ...convertBooleanField(spec.get('suspend'), 'Flagger is suspended, but the workflow will release unless you disable it.'),
        ...convertBooleanField(spec.get('skipAnalysis'), 'Converted to `skip-analysis: true`. The new version gets all traffic once its pods are ready, without steps, approvals or checks. Remove it to run the converted analysis.', { 'skip-analysis': 'true' }),
        ...applyFieldMappings(spec, SPEC_FIELD_MAPPINGS),
        ...applyFieldMappings(spec.get('service'), SERVICE_FIELD_MAPPINGS),
        ...applyFieldMappings(analysis, ANALYSIS_FIELD_MAPPINGS),
        ...convertFlaggerSteps(analysis, provider),
        ...convertFlaggerMetrics({ spec, analysis, provider, migrationContext: context, names }),
        ...convertFlaggerWebhooks(analysis, canaryService, provider),
        ...convertFlaggerAlerts(analysis, context),
    ];
};
const convertFlaggerCanary = (source, context) => ({
    tool: 'Flagger',
    field: getSpecField(source),
    rows: convertCanarySpec(getSpecField(source), context),
});

;// CONCATENATED MODULE: ./lib/migrate/read/cluster.js





const CUTOVER_KINDS = [objects/* DEPLOYMENT */.uH, objects/* SERVICE */.YV, objects/* HPA_KIND */.TK, objects/* SCALED_OBJECT */.zQ, DESTINATION_RULE];
const FLAGGER_REFERENCED_KINDS = [METRIC_TEMPLATE_KIND, ALERT_PROVIDER_KIND];
/** Lists each kind in a version that the cluster serves, and skips kinds that are not installed. */
const createKindLister = (cluster, servedVersions, signal) => (kinds, namespace, labels = '') => Promise.all(kinds.map(async (kind) => {
    const versions = servedVersions.get(formatKindWithGroup(kind)) ?? [];
    const apiVersion = versions.includes(kind.apiVersion) ? kind.apiVersion : versions[0];
    const emptyListing = {
        resource: [kind.plural, (0,objects/* getApiGroup */.Ev)(kind)].filter(Boolean).join('.'),
        namespace,
        sources: [],
        problem: null,
    };
    if (apiVersion === undefined)
        return emptyListing;
    const response = await cluster.list((0,refs/* createListRef */.k4)({ ...kind, apiVersion }, namespace, labels), signal);
    if (response.kind !== 'ok')
        return { ...emptyListing, problem: response };
    return { ...emptyListing, sources: response.value.map((object) => createSourceObject(object)) };
}));
/** Lists the namespaces of the MetricTemplates and AlertProviders that a Canary refers to. */
const listReferencedNamespaces = (canary) => {
    const analysis = getCanaryAnalysisField(getSpecField(canary));
    const references = [
        ...analysis.items('metrics').map((metric) => metric.get('templateRef')),
        ...analysis.items('alerts').map((alert) => alert.get('providerRef')),
    ];
    return references
        .filter((reference) => reference.text('name') !== '')
        .map((reference) => reference.text('namespace') || (canary.namespace ?? ''));
};
const flattenListedObjects = (listings) => listings.flatMap(({ sources }) => sources);
const describeFailedListings = (listings) => {
    const skipped = [];
    for (const { resource, problem } of listings) {
        if (problem !== null)
            skipped.push({ location: resource, reason: `Could not be listed: ${problem.message}` });
    }
    return skipped;
};
/**
 * Reads the analysis templates, workloads and routes that the Canaries and Rollouts need. Namespaces are read one at a
 * time, because a cluster may have hundreds.
 */
const readObjectsReferencedByReleases = async (releases, routes, list) => {
    const canaries = releases.filter((release) => isSourceOfKind(release, FLAGGER_CANARY_KIND));
    const rollouts = releases.filter((release) => isSourceOfKind(release, ARGO_ROLLOUT_KIND));
    const templates = [];
    const cutoverListings = [];
    if (rollouts.length > 0)
        templates.push(...(await list([CLUSTER_ANALYSIS_TEMPLATE_KIND], '')));
    for (const namespace of new Set(canaries.flatMap(listReferencedNamespaces)))
        templates.push(...(await list(FLAGGER_REFERENCED_KINDS, namespace)));
    for (const namespace of new Set(releases.map((release) => release.namespace ?? ''))) {
        const cutoverKinds = [...CUTOVER_KINDS, ...routes];
        if (rollouts.some((rollout) => rollout.namespace === namespace)) {
            templates.push(...(await list([ANALYSIS_TEMPLATE_KIND], namespace)));
            cutoverKinds.push(objects/* POD */.Sm);
        }
        cutoverListings.push(...(await list(cutoverKinds, namespace)));
    }
    // The Flagger controller's Deployment is read because its flags set the defaults for every Canary. If RBAC forbids
    // reading it, the migration report asks the user to supply those values.
    const controller = canaries.length > 0 ? await list([objects/* DEPLOYMENT */.uH], '', 'app.kubernetes.io/name=flagger') : [];
    const failedByNamespace = Map.groupBy(cutoverListings.filter(({ problem }) => problem !== null), ({ namespace }) => namespace);
    return {
        sources: flattenListedObjects([...templates, ...cutoverListings, ...controller]),
        skipped: describeFailedListings(templates),
        unlistedByNamespace: new Map([...failedByNamespace].map(([namespace, listings]) => [namespace, listings.map(({ resource }) => resource)])),
    };
};
/**
 * Reads a namespace's Canaries and Rollouts, the templates that they refer to, and the objects that the cutover script
 * needs. If `namespace` is '', all namespaces are read. Secrets and ConfigMaps are never read.
 */
const readMigrationSourcesFromCluster = async (cluster, namespace, routeKinds, signal) => {
    const routes = [...new Map(routeKinds.map((kind) => [formatKindWithGroup(kind), kind])).values()];
    const kinds = [
        ...RELEASE_KINDS,
        ...FLAGGER_REFERENCED_KINDS,
        ANALYSIS_TEMPLATE_KIND,
        CLUSTER_ANALYSIS_TEMPLATE_KIND,
        objects/* POD */.Sm,
        ...CUTOVER_KINDS,
        ...routes,
    ];
    const discovery = await cluster.discover(kinds, signal);
    if (discovery.kind !== 'ok')
        return discovery;
    const list = createKindLister(cluster, new Map(kinds.map((kind, index) => [formatKindWithGroup(kind), discovery.value[index] ?? []])), signal);
    const releaseListings = await list(RELEASE_KINDS, namespace);
    const releases = flattenListedObjects(releaseListings);
    const [problem] = releaseListings.flatMap((listing) => listing.problem ?? []);
    if (releases.length === 0 && problem !== undefined)
        return problem;
    const relatedObjects = await readObjectsReferencedByReleases(releases, routes, list);
    return {
        kind: 'ok',
        value: {
            ...relatedObjects,
            sources: [...releases, ...relatedObjects.sources],
            skipped: [...describeFailedListings(releaseListings), ...relatedObjects.skipped],
        },
    };
};

// EXTERNAL MODULE: ./lib/base/kube/selecting.js
var selecting = __webpack_require__(95771);
;// CONCATENATED MODULE: ./lib/migrate/argo/analysis-templates.js
// Collects the metrics of a Rollout's AnalysisTemplates, and substitutes the analysis arguments into them.







const analysis_templates_ANALYSIS_FIELD_MAPPINGS = [
    ['args', Row.converted, 'Substituted into the metrics.'],
    ['dryRun', Row.converted, '`dry-run`'],
    ['startingStep', Row.changed, 'Metrics are analysed from the first step.'],
    [
        'measurementRetention analysisRunMetadata',
        Row.unsupported,
        'There is no AnalysisRun. Measurements appear in the report.',
    ],
];
/**
 * Resolves an argument's `fieldRef` path in the Rollout, such as `metadata.labels['app']` or
 * `spec.template.spec.containers[0].name`.
 */
const resolveRolloutFieldRef = (rollout, path) => {
    if (path === 'metadata.namespace')
        return '{{namespace}}';
    if (path === 'status.currentPodHash')
        return CANARY_HASH_PLACEHOLDER;
    // Other status fields are specific to one release, and a pod's `env` may hold secrets, so neither is resolved.
    if (/^status\.|\benv\b/.test(path))
        return null;
    const keys = [...path.matchAll(/\[['"]([^'"]+)['"]\]|([^.[\]]+)/g)].map(([, quotedKey, key = '']) => quotedKey ?? parseFiniteNumber(key) ?? key);
    return getRootField(rollout).text(...keys) || null;
};
const resolveAnalysisArgument = (argument, rollout) => {
    const hash = argument.text('valueFrom', 'podTemplateHashValue');
    if (hash !== '')
        return hash === 'Latest' ? CANARY_HASH_PLACEHOLDER : STABLE_HASH_PLACEHOLDER;
    if (!argument.isSet('value'))
        return resolveRolloutFieldRef(rollout, argument.text('valueFrom', 'fieldRef', 'fieldPath'));
    return (0,credentials/* isCredentialName */.hN)(argument.text('name')) ? null : argument.text('value');
};
/** An argument that the Rollout sets overrides the AnalysisTemplate's argument of the same name. */
const createArgumentSubstituter = (holders, rollout) => {
    const args = holders
        .flatMap((holder) => holder.items('args'))
        .filter((arg) => arg.isSet('value') || arg.isSet('valueFrom'));
    return (field) => substituteTemplateVariables(field.text(), (name) => {
        const argument = args.find((arg) => `args.${arg.text('name')}` === name);
        return argument === undefined ? null : resolveAnalysisArgument(argument, rollout);
    });
};
/**
 * True if a regex has only literal text, `.`, `.*`, anchors and alternatives. Other patterns from a user's file are not
 * evaluated, because they could backtrack forever.
 */
const isSimpleRegex = (pattern) => /^[\w .^$|-]*$/.test(pattern.replaceAll('.*', ''));
/**
 * The `metricName` of a `dryRun` entry is an unanchored regular expression. Source: argo-rollouts 9f8d111,
 * utils/analysis/helpers.go.
 */
const matchesMetricNamePattern = (pattern, name) => isSimpleRegex(pattern) &&
    pattern.split('|').some((alternative) => {
        // The parts of the pattern between its `.*` wildcards must occur in the metric's name in the same order.
        let position = 0;
        for (const piece of alternative.split('.*')) {
            const pieceRegex = new RegExp(piece, 'g');
            pieceRegex.lastIndex = position;
            if (!pieceRegex.test(name))
                return false;
            position = pieceRegex.lastIndex;
        }
        return true;
    });
/** Older versions of Argo Rollouts have a single `templateName` directly in the analysis. */
const listTemplateReferences = (holder) => holder.isSet('templateName') ? [holder] : holder.items('templates');
/** Collects the metrics of all AnalysisTemplates that an analysis refers to, including nested templates. */
const collectAnalysisMetrics = (analysis, { sources }) => {
    const holders = [analysis];
    const rows = [];
    for (const holder of holders) {
        for (const reference of listTemplateReferences(holder)) {
            const isClusterScoped = reference.isTrue('clusterScope');
            const kind = isClusterScoped ? CLUSTER_ANALYSIS_TEMPLATE_KIND : ANALYSIS_TEMPLATE_KIND;
            const namespace = isClusterScoped ? null : analysis.source.namespace;
            const name = reference.text('templateName');
            const template = findReferencedSource(sources, analysis.source, kind, name, namespace);
            if (template === null) {
                rows.push(buildMissingReferenceRow(reference, kind.kind, name));
                continue;
            }
            rows.push(...applyFieldMappings(reference, [['templateName clusterScope', Row.converted, '`metrics`']]));
            // The outer loop also visits the added template, because it may refer to further templates.
            if (!holders.some(({ source }) => source === template))
                holders.push(getSpecField(template));
        }
    }
    const substituteArguments = createArgumentSubstituter(holders, analysis.source);
    const dryRunEntries = holders.flatMap((holder) => holder.items('dryRun'));
    const metrics = holders.slice(1).flatMap((holder) => holder.items('metrics'));
    const matchesMetric = (dryRunEntry, metric) => matchesMetricNamePattern(dryRunEntry.text('metricName'), metric.text('name'));
    const unmatchedEntries = dryRunEntries.filter((dryRunEntry) => !metrics.some((metric) => matchesMetric(dryRunEntry, metric)));
    return {
        metrics: metrics.map((metric) => ({
            metric,
            analysis,
            substituteArguments,
            isDryRun: dryRunEntries.some((dryRunEntry) => matchesMetric(dryRunEntry, metric)),
        })),
        rows: [
            ...rows,
            ...holders.flatMap((holder) => applyFieldMappings(holder, analysis_templates_ANALYSIS_FIELD_MAPPINGS)),
            ...unmatchedEntries.map((dryRunEntry) => Row.manual(dryRunEntry, `${isSimpleRegex(dryRunEntry.text('metricName')) ? 'No metric matches this pattern' : 'This pattern is not evaluated'}, so its metrics can trigger a rollback. Add \`dry-run: true\` to report-only metrics.`)),
        ],
    };
};
/**
 * Returns a field of an Argo AnalysisTemplate metric, with its arguments substituted. Returns an empty string if the
 * field is missing or uses an unknown argument.
 */
const readMetricSetting = ({ metric, substituteArguments }, ...path) => {
    const text = substituteArguments(metric.get(...path));
    return text.ok ? text.value : '';
};

;// CONCATENATED MODULE: ./lib/migrate/argo/analysis-timing.js
// Converts the timing and the failure limits of a Rollout's analyses. Source: argo-rollouts 9f8d111,
// analysis/analysis.go (`assessMetricStatus`).






/**
 * Computes how long an Argo Rollouts analysis blocks its step, which is until the last measurement of its slowest
 * metric.
 */
const computeAnalysisDuration = (analysis, context) => Math.max(0, ...collectAnalysisMetrics(analysis, context).metrics.map((argoMetric) => {
    const intervalCount = Math.max(0, (parseFiniteNumber(readMetricSetting(argoMetric, 'count')) ?? 1) - 1);
    return ((parseDurationOrSeconds(readMetricSetting(argoMetric, 'initialDelay')) ?? 0) +
        intervalCount * (parseDurationOrSeconds(readMetricSetting(argoMetric, 'interval')) ?? 0));
}));
const isBackgroundAnalysis = (analysis) => analysis.key === 'analysis' && !analysis.path.includes('steps');
/** True if Argo Rollouts starts this analysis only after the canary has already served traffic at an earlier weight. */
const doesAnalysisStartAfterFirstWeight = (analysis) => {
    if (analysis.key !== 'analysis')
        return false;
    const index = isBackgroundAnalysis(analysis) ? (analysis.number('startingStep') ?? 0) : Number(analysis.path.at(-2));
    const stepsUpToAnalysis = getSpecField(analysis.source)
        .items('strategy', 'canary', 'steps')
        .slice(0, index + 1);
    const firstUseIndex = stepsUpToAnalysis.findIndex((step) => (0,shape/* toCanonicalJson */.s5)(step.get('analysis').value ?? null) === (0,shape/* toCanonicalJson */.s5)(analysis.value));
    const weights = stepsUpToAnalysis
        .slice(0, firstUseIndex < 0 ? undefined : firstUseIndex)
        .map((step) => step.number('setWeight') || null);
    return new Set(weights.filter((weight) => weight !== null)).size > 1;
};
const buildDelayedAnalysisWarnings = (analysis) => {
    const text = 'Argo applied these thresholds only from a later step. They now apply from the first weight. If a healthy canary cannot meet them that early, relax them, set `ignore-first`, or add `dry-run: true` to the metric.';
    return doesAnalysisStartAfterFirstWeight(analysis) ? [Row.remark(Row.manual(analysis, text))] : [];
};
const analysis_timing_HOUR_MS = 60 * ONE_MINUTE_MS;
/** Converts Argo's `failureLimit` to `failed-checks` or `failure-limit`, with a note on how the behaviour differs. */
const convertFailureLimit = (argoMetric) => {
    const readNumberSetting = (key) => parseFiniteNumber(readMetricSetting(argoMetric, key));
    const limit = readNumberSetting('failureLimit') ?? 0;
    if (limit < 0) {
        const measurementsPerHour = Math.ceil(analysis_timing_HOUR_MS / (parseDurationOrSeconds(readMetricSetting(argoMetric, 'interval')) || ONE_MINUTE_MS));
        const count = readNumberSetting('count') ?? 0;
        const checks = count > 0 ? Math.max(1, count - (readNumberSetting('consecutiveSuccessLimit') ?? 1) + 1) : measurementsPerHour;
        return {
            config: { 'failed-checks': checks },
            note: `In Argo, failed measurements never failed this metric. Now a failing \`query\` holds the step, and rolls back after ${checks} failed measurements. Raise \`failed-checks\` to wait longer. Error rate and latency metrics roll back as soon as there is enough evidence.`,
        };
    }
    if (limit > 0 && isBackgroundAnalysis(argoMetric.analysis))
        return {
            config: { 'failed-checks': limit + 1 },
            note: 'Converted to `failed-checks` for a `query`, counted over the whole rollout as in Argo. A failing measurement holds the step. Error rate and latency metrics do not need it.',
        };
    return {
        config: limit > 0 ? { 'failure-limit': limit } : {},
        note: 'Converted to `failure-limit` for a `query`, which resets at each step. A step does not pass while its latest measurement fails. Error rate and latency metrics do not need it.',
    };
};
const analysis_timing_buildMetricTimingConfig = (argoMetric) => {
    const every = parseDurationOrSeconds(readMetricSetting(argoMetric, 'interval'));
    return {
        ...(every === null ? {} : { every: (0,durations/* formatDurationInput */.Y_)(every) }),
        ...convertFailureLimit(argoMetric).config,
    };
};
const buildFailureLimitRows = (argoMetric) => applyFieldMappings(argoMetric.metric, [['failureLimit', Row.changed, convertFailureLimit(argoMetric).note]]);

;// CONCATENATED MODULE: ./lib/migrate/argo/canary-pods.js
// Converts the Argo Rollouts settings for the number of canary pods, and for how long a failed canary is kept. Source:
// argo-rollouts 9f8d111, pkg/apis/rollouts/v1alpha1/types.go.




const SCALED_BY_WEIGHT_NOTE = 'The canary is scaled to match its weight.';
/**
 * Returns the pod count of an Argo `setCanaryScale` step. Returns null if the count follows the traffic weight. Also
 * returns null if the count is a percentage and the Rollout does not set `replicas`.
 */
const computeCanaryScaleReplicas = (scale) => {
    const weightedReplicas = ((scale.number('weight') ?? 0) * (getSpecField(scale.source).number('replicas') ?? 0)) / 100;
    return (scale.number('replicas') ?? Math.ceil(weightedReplicas)) || null;
};
/** Argo Rollouts can change the canary's size in every step, but this action has only one fixed size or one minimum. */
const convertCanaryScaleSettings = (canary) => {
    const steps = canary.items('steps');
    const scales = steps.map((step) => step.get('setCanaryScale')).filter((field) => field.isSet());
    const minPods = canary.get('minPodsPerReplicaSet');
    const counts = scales.flatMap((scale) => computeCanaryScaleReplicas(scale) ?? []);
    const earlierSteps = steps.slice(0, steps.findIndex((step) => step.isSet('setCanaryScale')));
    const hasEarlierHold = earlierSteps.some((step) => ['pause', 'analysis', 'experiment'].some((key) => step.isSet(key)));
    const isFixed = new Set(counts).size === 1 && counts.length === scales.length && !hasEarlierHold;
    const smallestCount = counts.length === 0 ? 0 : Math.min(...counts);
    const replicas = isFixed ? smallestCount : Math.max(smallestCount, minPods.number() ?? 0);
    const key = isFixed ? 'canary-replicas' : 'min-canary-replicas';
    const config = replicas > 0 ? { [key]: replicas } : {};
    const convertScaleStep = (scale) => {
        if (computeCanaryScaleReplicas(scale) === null) {
            if (scale.isSet('matchTrafficWeight'))
                return Row.converted(scale, SCALED_BY_WEIGHT_NOTE);
            return Row.unsupported(scale, SCALED_BY_WEIGHT_NOTE);
        }
        if (isFixed && scale.isSet('replicas'))
            return Row.config(scale, config);
        return Row.changed(scale, `Converted to \`${key}: ${replicas}\`, which applies to every step.`, config);
    };
    const rows = scales.map(convertScaleStep);
    if (minPods.number() !== null)
        rows.push(Row.converted(minPods, `\`${key}\``, config));
    return rows;
};
/**
 * The shortest `abortScaleDownDelaySeconds` that is converted to `on-failure: hold`. A shorter delay only gives proxies
 * time to update, which the `drain` input already does.
 */
const MIN_HOLD_MS = 5 * ONE_MINUTE_MS;
const MAX_HOLD_MS = 24 * 60 * ONE_MINUTE_MS;
/**
 * Converts `abortScaleDownDelaySeconds` to the time for which a failed canary is kept. In Argo Rollouts, 0 keeps the
 * canary pods forever, so it becomes the longest `hold`.
 */
const convertAbortScaleDownDelay = (delay) => {
    const delayMs = delay.duration();
    if (delayMs === null)
        return [];
    if (delayMs > 0 && delayMs < MIN_HOLD_MS)
        return [
            Row.changed(delay, 'After a rollback, the canary is removed once it is drained, or after `drain` at the latest.'),
        ];
    const hold = (0,durations/* formatDurationInput */.Y_)(Math.min(MAX_HOLD_MS, delayMs || MAX_HOLD_MS));
    const text = `Converted to \`on-failure: hold\`. A failed canary is kept without traffic until the next release, or until a \`sweep\` after ${hold}. A manual abort deletes it at once.`;
    return [Row.changed(delay, text, { 'on-failure': 'hold', hold })];
};
const convertPreviewReplicaCount = (count) => {
    const replicas = count.number();
    if (replicas === null)
        return [];
    if (replicas <= 0)
        return [Row.unsupported(count, 'At least one pod runs before the switch.')];
    return [Row.config(count, { 'canary-replicas': replicas })];
};
const convertArgoCanaryPodSettings = (strategy) => {
    const holdRows = convertAbortScaleDownDelay(strategy.get('abortScaleDownDelaySeconds'));
    if (strategy.key === 'blueGreen')
        return [...convertPreviewReplicaCount(strategy.get('previewReplicaCount')), ...holdRows];
    if (strategy.isSet('trafficRouting'))
        return [...convertCanaryScaleSettings(strategy), ...holdRows];
    const unusedNote = 'Argo Rollouts also needs `trafficRouting` for this.';
    return [
        ...strategy
            .items('steps')
            .flatMap((step) => applyFieldMappings(step, [['setCanaryScale', Row.unsupported, `${SCALED_BY_WEIGHT_NOTE} ${unusedNote}`]])),
        ...applyFieldMappings(strategy, [
            ['minPodsPerReplicaSet abortScaleDownDelaySeconds', Row.converted, `Not needed. ${unusedNote}`],
        ]),
    ];
};

;// CONCATENATED MODULE: ./lib/migrate/argo/traffic-routing.js
// Converts a Rollout's `trafficRouting` to the `route` input.



/**
 * For each Argo Rollouts router, maps the fields that name routes to this action's route kinds. Plugin names are chosen
 * at installation, so plugins are recognised by their fields. Source: argo-rollouts 9f8d111,
 * pkg/apis/rollouts/v1alpha1/types.go.
 */
const ROUTE_KINDS_BY_ROUTER = {
    istio: { virtualService: 'virtualservice', virtualServices: 'virtualservice' },
    nginx: { stableIngress: 'nginx', stableIngresses: 'nginx' },
    alb: { ingress: 'alb', ingresses: 'alb' },
    traefik: { weightedTraefikServiceName: 'traefikservice' },
    ambassador: { mappings: 'mapping' },
    apisix: { route: 'apisixroute' },
    smi: { trafficSplitName: 'trafficsplit' },
};
const PLUGIN_ROUTE_KINDS = {
    httpRoute: 'httproute',
    httpRoutes: 'httproute',
    grpcRoute: 'grpcroute',
    grpcRoutes: 'grpcroute',
    tcpRoute: 'tcproute',
    tcpRoutes: 'tcproute',
    tlsRoute: 'tlsroute',
    tlsRoutes: 'tlsroute',
    httpProxies: 'httpproxy',
    routes: 'openshiftroute',
    routeTable: 'routetable',
    virtualService: 'gloovirtualservice',
};
const ROUTE_DISCOVERY_NOTE = 'Without `route`, the action discovers the route from the Service. Set `route` if there are several.';
const OTHER_NAMESPACE_NOTE = "The route must be in the Deployment's namespace.";
const ROUTE_FIELD_MAPPINGS = [
    ['routes rules', Row.changed, 'Every rule that points to the Service is split, not only these.'],
    ['tlsRoutes tcpRoutes', Row.unsupported, 'Only the `http` rules of a VirtualService are split.'],
    ['useHeaderRoutes', Row.converted, 'A preview is created for each route.'],
];
const ROUTER_FIELD_MAPPINGS = [
    [
        'destinationRule',
        Row.changed,
        'The canary subset is not needed. The canary gets its own Service and a copy of the DestinationRule.',
    ],
    ['servicePort rootService', Row.converted, 'Read from the route.'],
    ['annotationPrefix', Row.unsupported, 'The annotation prefix is not configurable.'],
    ['stickinessConfig', Row.unsupported, '`sticky` does not support ALB. Each request is routed independently.'],
    [
        'additionalIngressAnnotations canaryIngressAnnotations',
        Row.manual,
        'Custom annotations on the canary Ingress are not supported. Use `preview` to route testers by header or cookie.',
    ],
    ['httpRouteSelector grpcRouteSelector tcpRouteSelector tlsRouteSelector', Row.manual, ROUTE_DISCOVERY_NOTE],
];
const convertRouteNamespace = (holder) => {
    const namespace = holder.get('namespace');
    if (!namespace.isSet())
        return [];
    if (namespace.text() === holder.source.namespace)
        return [Row.converted(namespace, '`namespace`')];
    return [Row.manual(namespace, OTHER_NAMESPACE_NOTE)];
};
/**
 * Splits a VirtualService reference of the form `NAME.NAMESPACE`, in which the name may contain dots. The host form
 * `NAME.NAMESPACE.svc` means the same. Source: argo-rollouts 9f8d111, utils/istio/istio.go.
 */
const parseVirtualServiceReference = (text) => {
    const parts = text.replace(/\.cluster\.local$/, '').split('.');
    const nameParts = parts.length > 2 && parts.at(-1) === 'svc' ? parts.slice(0, -1) : parts;
    return nameParts.length === 1 ? nameParts : [nameParts.slice(0, -1).join('.'), ...nameParts.slice(-1)];
};
/** A route reference is either a plain name or an object with a `name` field. */
const convertRouteReference = (route, kind) => {
    const field = route.isSet('name') ? route.get('name') : route;
    const [name = '', namespace = null] = kind === 'virtualservice' ? parseVirtualServiceReference(field.text()) : [field.text()];
    if (name === '')
        return [];
    const config = { route: [`${kind}/${name}`] };
    const isSameNamespace = namespace === null || namespace === route.source.namespace;
    return [
        isSameNamespace ? Row.config(field, config) : Row.manual(field, OTHER_NAMESPACE_NOTE, config),
        ...applyFieldMappings(route, ROUTE_FIELD_MAPPINGS),
        ...convertRouteNamespace(route),
    ];
};
const convertRouterSettings = (router, kinds) => {
    const routeRows = [];
    for (const [key, kind] of Object.entries(kinds)) {
        const field = router.get(key);
        const references = Array.isArray(field.value) ? field.items() : [field];
        for (const reference of references)
            routeRows.push(...convertRouteReference(reference, kind));
    }
    const settingRows = [...applyFieldMappings(router, ROUTER_FIELD_MAPPINGS), ...convertRouteNamespace(router)];
    if (routeRows.length > 0)
        return [...routeRows, ...settingRows];
    if (router.key === 'smi')
        return [Row.remark(Row.config(router, { route: [`trafficsplit/${router.source.name}`] })), ...settingRows];
    return [Row.manual(router, ROUTE_DISCOVERY_NOTE)];
};
/** The routers, and the fields of plugins, whose routes cannot match a header. */
const ROUTERS_WITHOUT_PREVIEW = ['smi', 'appMesh', 'routes', 'tcpRoute', 'tcpRoutes', 'tlsRoute', 'tlsRoutes'];
const canArgoRouterPreview = (routing) => routing.isSet() &&
    ![...routing.children(), ...routing.children('plugins').flatMap((plugin) => plugin.children())].some(({ key }) => ROUTERS_WITHOUT_PREVIEW.includes(key));
const convertArgoTrafficRouting = (routing) => {
    if (!routing.isSet())
        return [buildReplicaSplitRow(routing)];
    const rows = [];
    for (const router of routing.children()) {
        const kinds = getOwnProperty(ROUTE_KINDS_BY_ROUTER, router.key);
        if (kinds !== undefined)
            rows.push(...convertRouterSettings(router, kinds));
    }
    for (const plugin of routing.children('plugins')) {
        rows.push(...convertRouterSettings(plugin, PLUGIN_ROUTE_KINDS));
    }
    rows.push(...applyFieldMappings(routing, [
        ['appMesh', Row.manual, "Name this VirtualService's VirtualRouter, as `route: virtualrouter/NAME`."],
        ['managedRoutes', Row.converted, 'Preview rules are created and removed automatically.'],
        ['maxTrafficWeight', Row.converted, 'The weights, as percentages.'],
    ]));
    return rows;
};

;// CONCATENATED MODULE: ./lib/migrate/argo/canary-steps.js
// Converts the steps of a Rollout's canary strategy.







const HOLDING_STEP_TYPES = ['pause', 'analysis', 'experiment'];
const isIndefinitePause = (hold) => hold.key === 'pause' && !hold.isSet('duration');
const groupStepsByWeight = (parts, maxTrafficWeight, context) => {
    const stages = [];
    let stage = { setWeightStep: null, weight: 0, intervalMs: 0, needsApproval: false, pauses: [] };
    for (const part of parts) {
        const setWeight = part.key === 'setWeight' ? part.number() : null;
        const weight = setWeight === null ? stage.weight : Math.ceil((1000 * setWeight) / maxTrafficWeight) / 10;
        if (weight !== stage.weight) {
            stages.push(stage);
            stage = { setWeightStep: part, weight, intervalMs: 0, needsApproval: false, pauses: [] };
        }
        else if (HOLDING_STEP_TYPES.includes(part.key) && part.isSet()) {
            const durationMs = part.key === 'analysis' ? computeAnalysisDuration(part, context) : (part.duration('duration') ?? 0);
            const needsApproval = stage.needsApproval || isIndefinitePause(part);
            stage = { ...stage, intervalMs: stage.intervalMs + durationMs, needsApproval, pauses: [...stage.pauses, part] };
        }
    }
    return [...stages, stage];
};
/** True if `setCanaryScale` has started pods by the time of this step. */
const hasScaledCanaryBefore = (parts, step) => {
    const scale = parts.slice(0, parts.indexOf(step)).findLast(({ key }) => key === 'setCanaryScale');
    return scale !== undefined && computeCanaryScaleReplicas(scale) !== null;
};
/** A step at weight 0 needs `preview`, whose header only the user can choose. */
const convertPauseWithoutTraffic = (pause) => {
    const hold = isIndefinitePause(pause)
        ? 'approval: true'
        : `interval: ${(0,durations/* formatDurationInput */.Y_)(pause.duration('duration') || ONE_MINUTE_MS)}`;
    const text = `Not converted. To run the new version before it gets users, set \`preview: header x-canary=always\`, and begin \`steps\` with \`{ weight: 0, ${hold} }\`.`;
    return Row.manual(pause, text);
};
const convertPauseStep = (pause, isFirst, isKept) => {
    if (isIndefinitePause(pause)) {
        if (isKept)
            return [Row.remark(Row.changed(pause, APPROVAL_STEP_NOTE))];
        const advice = isFirst
            ? APPROVAL_BEFORE_JOB_NOTE
            : `This weight is dropped, so the previous step waits instead. ${APPROVAL_STEP_NOTE}`;
        return [Row.remark(Row.manual(pause, advice))];
    }
    const duration = pause.get('duration');
    if (duration.duration() === null)
        return [];
    if (isKept)
        return [Row.converted(duration, '`interval`')];
    return [Row.unsupported(duration, 'The weight that this pause applied to has no step.')];
};
const convertHeaderRouteStep = (part, router) => {
    const [match, ...otherMatches] = part.items('match');
    if (match === undefined)
        return Row.changed(part, 'A preview lasts until the rollout ends.');
    const preview = otherMatches.length > 0
        ? null
        : toMatchInput(match.text('headerName'), readHeaderMatcher(match.get('headerValue')), router);
    if (preview === null)
        return Row.manual(part, `Not converted. ${SINGLE_MATCH_NOTE}`);
    const text = 'Converted to `preview`, which lasts for the whole rollout. Preview traffic is not analysed.';
    return Row.changed(part, text, { preview });
};
const convertStepOtherThanWeightOrPause = (part, router) => {
    if (!part.isSet())
        return [
            Row.manual(part, 'This step is empty and had no effect. If the following lines belong to it, indent them further.'),
        ];
    switch (part.key) {
        case 'analysis':
            return [Row.remark(Row.changed(part, 'Its metrics are analysed in every step, not only this one.'))];
        case 'experiment':
            return [
                Row.unsupported(part, 'Experiments and their analyses are not converted. Every step compares the canary with stable instead.'),
            ];
        case 'setHeaderRoute':
            return [convertHeaderRouteStep(part, router)];
        case 'setMirrorRoute':
            return [
                Row.manual(part, 'Not converted. `mirror` copies requests of every method and path. Add it only if they are all safe to repeat.'),
            ];
        case 'plugin':
            return [
                Row.manual(part, 'Step plugins are not supported. Move the logic to a workflow, and add that to `checks`.'),
            ];
        default:
            return [];
    }
};
const convertArgoCanarySteps = (canary, context) => {
    const parts = canary.items('steps').flatMap((field) => field.children());
    const router = ['apisix', 'alb'].find((name) => canary.isSet('trafficRouting', name)) ?? '';
    const rows = parts.flatMap((part) => convertStepOtherThanWeightOrPause(part, router));
    const stages = groupStepsByWeight(parts, canary.number('trafficRouting', 'maxTrafficWeight') || 100, context);
    const isAnyHeld = stages.some(({ setWeightStep, pauses }) => setWeightStep !== null && pauses.length > 0);
    const hasPreview = rows.some(({ addedConfig = {} }) => 'preview' in addedConfig);
    const splitsByReplicas = !canary.isSet('trafficRouting');
    const steps = [];
    for (const stage of stages) {
        const { setWeightStep: field, weight, pauses: holds } = stage;
        const weightProblem = weight === steps.at(-1)?.weight
            ? 'Not converted. Weights can only increase, and an earlier step already reached this one.'
            : findStepWeightProblem(weight, steps, splitsByReplicas);
        const isSkipped = holds.length === 0 && (isAnyHeld || weight >= 100 || field === null);
        const isKept = !isSkipped && weightProblem === null && (weight > 0 || hasPreview);
        if (isKept) {
            steps.push(stage);
        }
        else if (stage.needsApproval) {
            // If a dropped weight had an indefinite pause, the previous converted step requires approval instead.
            const previousStep = steps.pop();
            if (previousStep !== undefined)
                steps.push({ ...previousStep, needsApproval: true });
        }
        if (field !== null && isSkipped && weight < 100)
            rows.push(Row.changed(field, 'Not converted, because no pause or analysis holds this weight.'));
        if (field !== null && !isSkipped && weightProblem !== null)
            rows.push(Row.unsupported(field, weightProblem));
        const needsPreview = field === null && !isKept && canArgoRouterPreview(canary.get('trafficRouting'));
        for (const pause of holds.filter((hold) => hold.key === 'pause')) {
            if (needsPreview && hasScaledCanaryBefore(parts, pause))
                rows.push(convertPauseWithoutTraffic(pause));
            else
                rows.push(...convertPauseStep(pause, steps.length === 0, isKept));
        }
    }
    const weights = parts.filter((part) => part.key === 'setWeight' && part.number() !== null);
    return [
        ...rows,
        ...weights.map((part) => Row.converted(part, 'The weights.')),
        ...convertStepsToConfigRows(canary.get('steps'), steps),
    ];
};

;// CONCATENATED MODULE: ./lib/migrate/argo/condition.js

// Parses the `successCondition` and `failureCondition` of Argo Rollouts metrics. Source: argo-rollouts 9f8d111,
// utils/evaluate/evaluate.go.
const RESULT_VALUE = String.raw `result(?:\[0\]|(?:\.\w+)+)?`;
const NUMBER = String.raw `-?\d*\.?\d+(?:e-?\d+)?`;
/** Matches the terms of a condition that only check whether there is data, such as `isNaN(result)`. */
const NO_DATA_GUARD_PATTERN = new RegExp(String.raw `^(?:(?:!|not)?is(?:NaN|Inf|Nil)\(${RESULT_VALUE}\)|len\(result\)[=!<>]+[01]|${RESULT_VALUE}[=!]=nil)$`);
const COMPARISON_PATTERN = new RegExp(`^(${RESULT_VALUE})([<>]=?|[=!]=)(${NUMBER})$`);
const REVERSED_COMPARISON_PATTERN = new RegExp(`^(${NUMBER})([<>])(=?)(${RESULT_VALUE})$`);
const NEGATED_OPERATORS = {
    '<': '>=',
    '<=': '>',
    '>': '<=',
    '>=': '<',
    '==': '!=',
    '!=': '==',
};
/** Removes whitespace, type conversions and `default()` calls from a condition. */
const normalizeArgoMetricCondition = (condition) => condition
    .replace(/\s(or|and)\s/g, (_, word) => (word === 'or' ? '||' : '&&'))
    .replace(/\s+/g, '')
    .replace(new RegExp(String.raw `default\((${RESULT_VALUE}),${NUMBER}\)`, 'g'), '$1')
    .replace(new RegExp(String.raw `(?:asFloat|asInt|float)\(["']?(${RESULT_VALUE}|${NUMBER})["']?\)`, 'g'), '$1')
    .replace(/^(?:all|any)\(result,\{?#([^#{}]+)\}?\)$/, 'result$1')
    .replace(/(?<![\w!])\(([^()|&]*)\)/g, '$1');
/**
 * Returns the offset by which a threshold is shifted to express a strict comparison such as `< 0.5`. The offset is
 * negligible relative to the threshold, but still representable in 15 significant digits.
 */
const computeThresholdEpsilon = (threshold) => threshold === 0 ? 1e-9 : Math.max(Math.min(1e-9, Math.abs(threshold) * 1e-6), Math.abs(threshold) * 1e-13);
/**
 * `min` and `max` are inclusive, so the threshold of a strict comparison such as `< 0.5` is shifted slightly to exclude
 * that value.
 */
const convertComparisonToLimits = (operator, threshold) => {
    const adjustThreshold = (direction) => {
        if (operator.endsWith('='))
            return threshold;
        return Number((threshold + direction * computeThresholdEpsilon(threshold)).toPrecision(15));
    };
    if (operator.startsWith('<'))
        return { max: adjustThreshold(-1) };
    if (operator.startsWith('>'))
        return { min: adjustThreshold(1) };
    return operator === '==' ? { min: threshold, max: threshold } : null;
};
/**
 * A failure condition inverts the quantifier, because failing if any series is bad equals succeeding if all series are
 * good.
 */
const parseSeriesQuantifier = (condition, isFailureCondition) => {
    const [, quantifier] = /^\s*(all|any)\s*\(/.exec(condition) ?? [];
    if (quantifier === undefined)
        return {};
    return { series: (quantifier === 'all') === isFailureCondition ? 'any' : 'all' };
};
/** True for a condition that succeeds only if the query returns no series, as for `ALERTS`. */
const requiresEmptyResult = (condition, isFailureCondition) => (isFailureCondition ? /^len\(result\)(?:>0|!=0|>=1)$/ : /^len\(result\)(?:==0|<1|<=0)$/).test(normalizeArgoMetricCondition(condition));
/** Parses a success or failure condition into the range in which a measurement succeeds. */
const parseArgoCondition = (condition, isFailureCondition) => {
    const text = normalizeArgoMetricCondition(condition);
    const terms = text.split(/\|\||&&/);
    const comparisons = terms
        .filter((term) => !NO_DATA_GUARD_PATTERN.test(term))
        .map((term) => COMPARISON_PATTERN.exec(term.replace(REVERSED_COMPARISON_PATTERN, (_, threshold, operator, equal, value) => `${value}${operator === '<' ? '>' : '<'}${equal}${threshold}`)));
    const limits = comparisons.map((comparison) => {
        const [, , operator = '', threshold] = comparison ?? [];
        return convertComparisonToLimits(isFailureCondition ? (NEGATED_OPERATORS[operator] ?? '') : operator, Number(threshold));
    });
    const limitKeys = limits.flatMap((limit) => Object.keys(limit ?? {}));
    const [value, ...others] = new Set(comparisons.map((comparison) => comparison?.[1]));
    const isRange = limits.length === 1 ||
        (!text.includes(isFailureCondition ? '&&' : '||') && new Set(limitKeys).size === limitKeys.length);
    if (value === undefined || others.length > 0 || limits.includes(null) || !isRange)
        return (0,units/* problem */.CC)('its condition is not a numeric range that `min` and `max` can express');
    const handlesNoData = terms.length > comparisons.length || condition.includes('default(');
    const resultPath = value.replace(/^result(?:\[0\])?/, '');
    return (0,units.ok)({
        limits: Object.assign({}, ...limits),
        resultPath,
        handlesNoData,
        ...parseSeriesQuantifier(condition, isFailureCondition),
    });
};

;// CONCATENATED MODULE: ./lib/migrate/argo/web-metric.js






const WEB_FIELD_MAPPINGS = [
    ['method jsonPath', Row.converted, '`query`'],
    ['timeoutSeconds', Row.unsupported, 'The request timeout is not configurable.'],
    ['insecure', Row.unsupported, 'TLS certificates are always verified. Put a private CA in `web-ca`.'],
];
const SERVICE_URL_PATTERN = /^http:\/\/([a-z0-9-]+)(?:\.(?:[a-z0-9-]+|\{\{namespace\}\})(?:\.svc[a-z.]*)?)?(?::(\d+))?(\/[\w./-]*)?$/;
/**
 * Matches a condition that compares with a string or with true, such as `result == "ok"` or `result.healthy == true`.
 */
const EQUALITY_CONDITION_PATTERN = /^result((?:\.\w+)*)(?: *== *(?:true|["']([\w -]+)["']))?$/;
const hasNonEmptyValue = (field) => field.text() !== '' || field.children().some(hasNonEmptyValue);
/**
 * Converts the URL of an Argo Rollouts `web` metric to one that works for both canary and stable, or returns null.
 * Outside the Rollout's Services, each query parameter must be a Service name, because any other value may be an API
 * key.
 */
const convertWebMetricUrl = (sourceUrl, { services, sharesOneService }) => {
    const [, service = '', port = '80', path = '/'] = SERVICE_URL_PATTERN.exec(sourceUrl) ?? [];
    if (services.includes(service))
        return `service://{{namespace}}/{{service}}:${port}${path}`;
    const [base = '', ...search] = sourceUrl.split(/[?&]/);
    const placeholder = sharesOneService ? '{{deployment}}' : '{{service}}';
    const parameters = [];
    for (const parameter of search) {
        const [, key, value = ''] = /^([\w-]+)=(.*)$/.exec(parameter) ?? [];
        if (!services.includes(value))
            return null;
        parameters.push(`${key}=${placeholder}`);
    }
    const address = base.includes('HASH_OF') ? null : toRunnerReachableUrl(base);
    if (address === null || parameters.length === 0)
        return address;
    return `${address}?${parameters.join('&')}`;
};
const convertWebMetricThresholds = (argoMetric, condition) => {
    const root = `$${readMetricSetting(argoMetric, 'provider', 'web', 'jsonPath').replace(/^\{?\$?|\}$/g, '')}`;
    if (condition.ok)
        return (0,units.ok)({ query: `${root}${condition.value.resultPath}`, ...condition.value.limits });
    const [, path, expectedText] = EQUALITY_CONDITION_PATTERN.exec(readMetricSetting(argoMetric, 'successCondition')) ?? [];
    if (path === undefined)
        return condition;
    const comparison = expectedText === undefined ? '' : ` == "${expectedText}"`;
    return (0,units.ok)({ query: `${root}${path}${comparison}`, min: 1 });
};
/**
 * Converts an Argo Rollouts `web` metric to a `url` metric or a check. Source: argo-rollouts 9f8d111,
 * metricproviders/webmetric/webmetric.go.
 */
const convertArgoWebMetric = (argoMetric, condition, conversionContext) => {
    const { metric } = argoMetric;
    const web = metric.get('provider', 'web');
    if (!['', 'GET'].includes(web.text('method')))
        return (0,units/* problem */.CC)('`url` metrics only support GET');
    if (['headers', 'authentication'].some((key) => hasNonEmptyValue(web.get(key))))
        return (0,units/* problem */.CC)('its credentials are not printed. Add it as a `url` metric, with the inputs `web` and `web-headers`');
    const sourceUrl = readMetricSetting(argoMetric, 'provider', 'web', 'url');
    const [, service = '', , path = '/'] = SERVICE_URL_PATTERN.exec(sourceUrl) ?? [];
    const conditions = applyFieldMappings(metric, [
        ['successCondition failureCondition', Row.converted, 'The threshold.'],
    ]);
    if (conditions.length === 0 && !argoMetric.isDryRun && conversionContext.names.services.includes(service)) {
        const text = 'Converted to `checks`. The canary pods are probed on their traffic port, at the start and at each weight.';
        return (0,units.ok)([Row.changed(metric, text, { checks: [{ path }] })]);
    }
    if (conditions.length === 0)
        return (0,units/* problem */.CC)("it only checks that a URL responds. If the URL is the app's, add its path to `checks`");
    const url = convertWebMetricUrl(sourceUrl, conversionContext.names);
    const thresholds = convertWebMetricThresholds(argoMetric, condition);
    if (url === null)
        return (0,units/* problem */.CC)('its URL may contain a key or be unreachable from a runner. Add it as a `url` metric');
    if (!thresholds.ok)
        return thresholds;
    const metrics = [
        {
            name: metric.text('name'),
            url,
            ...thresholds.value,
            ...analysis_timing_buildMetricTimingConfig(argoMetric),
            ...buildDryRunConfig(argoMetric),
        },
    ];
    const text = 'Converted to `url`, requested from the runner or through the API server. The response must be JSON.';
    return validateConvertedMetric([Row.changed(web.get('url'), text, { metrics }), ...conditions, ...applyFieldMappings(web, WEB_FIELD_MAPPINGS)], conversionContext);
};

;// CONCATENATED MODULE: ./lib/migrate/argo/metrics.js











// The metric fields are defined in argo-rollouts 9f8d111, pkg/apis/rollouts/v1alpha1/analysis_types.go.
const METRIC_FIELD_MAPPINGS = [
    ['name', Row.converted, '`metrics`'],
    ['interval', Row.converted, '`every` for a `query`. Counters are read continuously.'],
    ['count', Row.changed, 'The metric is measured for the whole rollout, not a fixed number of times.'],
    [
        'initialDelay',
        Row.changed,
        "The metric is analysed from the canary's first requests. Set `ignore-first` if pods need to warm up.",
    ],
    [
        'consecutiveErrorLimit',
        Row.changed,
        'Provider errors hold the step, and trigger a rollback after `no-data-timeout` (default 5m).',
    ],
    [
        'inconclusiveLimit consecutiveSuccessLimit',
        Row.unsupported,
        'A measurement either passes or fails, and a step ends after its interval.',
    ],
];
/**
 * If both conditions are set, `successCondition` takes precedence, because Argo Rollouts continues automatically only
 * after a success.
 */
const getSuccessOrFailureConditionField = (metric) => metric.get(metric.text('successCondition') === '' ? 'failureCondition' : 'successCondition');
const mergeMetricConditions = ({ metric, substituteArguments }) => {
    const conditions = [];
    for (const key of ['successCondition', 'failureCondition']) {
        if (metric.text(key) === '')
            continue;
        const text = substituteArguments(metric.get(key));
        conditions.push(text.ok ? parseArgoCondition(text.value, key === 'failureCondition') : text);
    }
    const [first] = conditions;
    if (first === undefined)
        return (0,units/* problem */.CC)('it has no condition, so its value never failed an analysis');
    const second = conditions[1] ?? first;
    if (!first.ok)
        return first;
    if (!second.ok)
        return second;
    if (first.value.resultPath !== second.value.resultPath)
        return (0,units/* problem */.CC)('its conditions refer to two different values');
    const allLimits = [first.value.limits, second.value.limits];
    const mins = allLimits.flatMap(({ min }) => min ?? []);
    const maxes = allLimits.flatMap(({ max }) => max ?? []);
    const limits = {
        ...(mins.length > 0 ? { min: Math.max(...mins) } : {}),
        ...(maxes.length > 0 ? { max: Math.min(...maxes) } : {}),
    };
    return (0,units.ok)({ ...first.value, limits });
};
const buildMetricConditionRows = (metric, { handlesNoData }) => {
    const field = getSuccessOrFailureConditionField(metric);
    const rows = [];
    if (handlesNoData) {
        rows.push(Row.changed(field, 'The threshold is kept. Missing data holds the step, unless `on-no-data` is set.'));
    }
    else {
        rows.push(Row.converted(field, 'The threshold.'));
    }
    if (field.key === 'successCondition') {
        const bothConditionsNote = 'A value must meet both conditions. A value between them triggers a rollback instead of pausing as inconclusive.';
        rows.push(...applyFieldMappings(metric, [['failureCondition', Row.changed, bothConditionsNote]]));
    }
    return rows;
};
/**
 * The Argo Rollouts controller writes an empty `sigv4: {}` even if it is not configured, so an empty object counts as
 * unset.
 */
const hasChildFields = (field) => field.children().length > 0;
const convertArgoPrometheusProvider = (provider, argoMetric) => {
    const address = readMetricSetting(argoMetric, 'provider', 'prometheus', 'address');
    const rows = [convertAddress(provider.get('address'), address)];
    const authentication = provider.get('authentication');
    for (const field of [provider.get('headers'), authentication.get('basicAuth')]) {
        if (hasChildFields(field))
            rows.push(buildHeadersRow(field));
    }
    const oauth2 = authentication.get('oauth2');
    if (hasChildFields(oauth2)) {
        rows.push(Row.manual(oauth2, 'Fetch the token in an earlier step, and pass it in `prometheus-headers`.'));
    }
    const sigv4 = authentication.get('sigv4');
    if (hasChildFields(sigv4)) {
        const text = 'Converted to `prometheus-login: aws`. Authenticate to AWS in an earlier step, or add `role=ARN` for a role that trusts the repository.';
        rows.push({ ...Row.manual(sigv4, text), addedInputs: { 'prometheus-login': 'aws' } });
    }
    rows.push(...applyFieldMappings(provider, [
        ['timeout', Row.unsupported, 'The request timeout is not configurable.'],
        ['rangeQuery', Row.changed, 'The action polls instant queries instead of running a range query.'],
    ]), ...convertSkipTls(provider.get('insecure')));
    return rows;
};
const VENDOR_FIELD_MAPPINGS = [
    ['query queries formula apiVersion address profile secretRef', Row.converted, '`store`'],
    ['interval aggregator', Row.changed, 'There is one measurement per minute.'],
    ['timeout requestTimeout', Row.unsupported, 'The request timeout is not configurable.'],
];
/**
 * A Datadog metric may have named queries and a formula that combines them. The queries are substituted into the
 * formula.
 */
const resolveProviderQuery = (provider) => {
    const queries = provider.get('queries');
    const [first] = queries.children();
    if (first === undefined)
        return provider.get('query');
    const query = (provider.text('formula') || first.key).replace(/\w+/g, (name) => queries.text(name) || name);
    return new SourceField(queries.source, queries.path, query);
};
const metrics_convertMetricByProvider = (argoMetric, provider, conversionContext) => {
    const { metric, substituteArguments, isDryRun } = argoMetric;
    const type = provider.key;
    const conditionField = getSuccessOrFailureConditionField(metric);
    const countsSeries = type === 'prometheus' && requiresEmptyResult(conditionField.text(), conditionField.key === 'failureCondition');
    const condition = countsSeries ? parseArgoCondition('result <= 0', false) : mergeMetricConditions(argoMetric);
    if (type === 'web')
        return convertArgoWebMetric(argoMetric, condition, conversionContext);
    const unsupportedReason = type === 'prometheus' ? null : explainUnsupportedProvider(type);
    if (unsupportedReason !== null)
        return (0,units/* problem */.CC)(unsupportedReason);
    if (!condition.ok)
        return condition;
    const queryField = resolveProviderQuery(provider);
    const query = substituteArguments(queryField);
    if (!query.ok)
        return query;
    const thresholdMetric = {
        ...condition.value,
        name: metric.text('name'),
        queryField,
        query: countsSeries ? `count(${query.value}\n) or vector(0)` : query.value,
        timingConfig: analysis_timing_buildMetricTimingConfig(argoMetric),
        isDryRun,
        appliesAfterFirstWeight: doesAnalysisStartAfterFirstWeight(argoMetric.analysis),
    };
    const conditionRows = buildMetricConditionRows(metric, condition.value);
    if (type === 'prometheus') {
        const conversion = convertPrometheusMetric(thresholdMetric, conversionContext);
        return conversion.ok ? (0,units.ok)([...conversion.value, ...conditionRows]) : conversion;
    }
    const address = readMetricSetting(argoMetric, 'provider', type, 'address');
    const sourceProvider = { type, field: provider, address, hasCredentials: false };
    const conversion = convertVendorMetric(thresholdMetric, sourceProvider, conversionContext);
    if (!conversion.ok)
        return conversion;
    return (0,units.ok)([...conversion.value, ...applyFieldMappings(provider, VENDOR_FIELD_MAPPINGS), ...conditionRows]);
};
const convertArgoMetric = (argoMetric, conversionContext) => {
    const { metric } = argoMetric;
    const name = metric.text('name');
    const provider = metric.children('provider').find((field) => field.isSet());
    if (provider === undefined)
        return [buildSkippedMetricRow(metric, name, 'it has no `provider`')];
    const rows = [];
    const conversion = metrics_convertMetricByProvider(argoMetric, provider, conversionContext);
    if (conversion.ok) {
        rows.push(...conversion.value, ...applyFieldMappings(metric, METRIC_FIELD_MAPPINGS), ...buildFailureLimitRows(argoMetric));
    }
    else {
        rows.push(buildSkippedMetricRow(metric, name, conversion.problem));
    }
    if (provider.key === 'prometheus')
        rows.push(...convertArgoPrometheusProvider(provider, argoMetric));
    return rows;
};
/**
 * Converts all analyses of an Argo Rollout. If it has analyses but none of their metrics can be converted, `preset:
 * auto` is added instead. That includes analyses in `experiments`, which are never converted.
 */
const convertArgoAnalyses = (analyses, experiments, conversionContext) => {
    const rows = [];
    for (const analysis of analyses) {
        const collected = collectAnalysisMetrics(analysis, conversionContext.migrationContext);
        const metricRows = collected.metrics.flatMap((argoMetric) => convertArgoMetric(argoMetric, conversionContext));
        rows.push(...collected.rows, ...metricRows);
        const hasLimits = metricRows.some(({ addedConfig = {} }) => 'metrics' in addedConfig);
        if (hasLimits)
            rows.push(...buildDelayedAnalysisWarnings(analysis));
    }
    const [first] = [...analyses, ...experiments];
    return first === undefined ? rows : withFallbackMetricsPreset(first, rows);
};

;// CONCATENATED MODULE: ./lib/migrate/argo/rollout.js











const MOVE_TO_DEPLOYMENT_NOTE = 'Move this to the Deployment that replaces the Rollout in your manifests.';
// The Rollout's fields are defined in argo-rollouts 9f8d111, pkg/apis/rollouts/v1alpha1/types.go.
const rollout_SPEC_FIELD_MAPPINGS = [
    ['replicas selector template minReadySeconds revisionHistoryLimit', Row.manual, MOVE_TO_DEPLOYMENT_NOTE],
    ['workloadRef.scaleDown', Row.converted, 'Not needed, because the Deployment runs the pods.'],
    ['progressDeadlineAbort', Row.changed, 'Pods that are not ready in time always trigger a rollback.'],
    ['paused', Row.changed, 'Use `command: pause` to pause a running rollout.'],
    ['restartAt', Row.unsupported, 'Use `kubectl rollout restart`.'],
    ['analysis', Row.unsupported, 'There is no AnalysisRun. Measurements appear in the report.'],
    [
        'strategy.type strategy.rollingUpdate',
        Row.manual,
        'This is a Deployment strategy, which Argo Rollouts ignores. Move it to the Deployment.',
    ],
];
const STRATEGY_FIELD_MAPPINGS = [
    ['maxSurge maxUnavailable', Row.manual, MOVE_TO_DEPLOYMENT_NOTE],
    ['antiAffinity', Row.unsupported, 'No anti-affinity is added between canary and stable.'],
    [
        'canaryMetadata stableMetadata previewMetadata activeMetadata',
        Row.unsupported,
        'Role-specific pod labels and annotations are not supported. Select by `{{pods}}` in queries.',
    ],
    ['scaleDownDelayRevisionLimit', Row.converted, 'Not needed, because older versions keep no pods.'],
    ['replicaProgressThreshold', Row.unsupported, 'The ready threshold is not configurable.'],
    ['pingPong', Row.manual, 'Stable has a single Service. Point the route at it, and set `service`.'],
    [
        'canaryService',
        Row.manual,
        'Remove this Service and its route backend from your manifests. The action creates a canary Service for each rollout.',
    ],
    [
        'previewService',
        Row.manual,
        'This Service is no longer switched. Send testers to `SERVICE-canary`, which exists during a rollout.',
    ],
];
const convertCanaryStrategy = (canary, context) => {
    const rows = [...convertArgoTrafficRouting(canary.get('trafficRouting'))];
    const service = canary.get('stableService');
    if (service.isSet())
        rows.push(Row.config(service, { service: service.text() }));
    rows.push(...convertArgoCanarySteps(canary, context), ...mapDurationToConfig(canary.get('scaleDownDelaySeconds'), 'drain'));
    const dynamicStableScale = canary.get('dynamicStableScale');
    if (dynamicStableScale.isTrue()) {
        const text = 'Converted to `promote-at: last-step`. Stable is not scaled down, but no second full set of pods is needed.';
        rows.push(Row.changed(dynamicStableScale, text, { 'promote-at': 'last-step' }));
    }
    else if (dynamicStableScale.isSet()) {
        rows.push(Row.converted(dynamicStableScale, 'Disabled.'));
    }
    return rows;
};
const ANALYSED_AFTER_SWITCH_NOTE = 'Its metrics are now analysed after the switch, when users have the new version. To catch failures before that, add `load` or `checks`.';
const DEFAULT_SCALE_DOWN_DELAY_MS = 30_000;
const convertBlueGreenStrategy = (blueGreen, context) => {
    const autoPromotion = blueGreen.get('autoPromotionEnabled');
    const activeService = blueGreen.get('activeService');
    const computePhaseDuration = (key, defaultMs, analysis) => Math.max(1000, blueGreen.duration(key) ?? defaultMs, computeAnalysisDuration(blueGreen.get(analysis), context));
    const beforeSwitchMs = computePhaseDuration('autoPromotionSeconds', ONE_MINUTE_MS, 'prePromotionAnalysis');
    const afterSwitchMs = computePhaseDuration('scaleDownDelaySeconds', DEFAULT_SCALE_DOWN_DELAY_MS, 'postPromotionAnalysis');
    const isGated = autoPromotion.isSet() && !autoPromotion.isTrue();
    const rows = [];
    if (activeService.isSet())
        rows.push(Row.config(activeService, { service: activeService.text() }));
    rows.push(...buildSelectorSwitchRows(blueGreen, beforeSwitchMs, afterSwitchMs, isGated));
    if (isGated)
        rows.push(Row.changed(autoPromotion, APPROVAL_STEP_NOTE));
    else if (autoPromotion.isSet())
        rows.push(Row.converted(autoPromotion, 'The steps.'));
    rows.push(...applyFieldMappings(blueGreen, [['autoPromotionSeconds scaleDownDelaySeconds', Row.converted, 'The steps.']]));
    const prePromotionAnalysis = blueGreen.get('prePromotionAnalysis');
    if (prePromotionAnalysis.isSet()) {
        rows.push(Row.remark(Row.manual(prePromotionAnalysis, ANALYSED_AFTER_SWITCH_NOTE)));
    }
    return rows;
};
const convertRollbackWindow = (window) => {
    if (!window.isSet())
        return [];
    if (!window.number('revisions'))
        return [Row.converted(window, 'Disabled.')];
    const text = 'Converted to a rollback workflow with `skip-analysis: true`, which restores the previous version. A reverted commit goes through all steps.';
    return [{ ...Row.changed(window, text), needsRollbackWorkflow: true }];
};
const getArgoStrategyField = (spec) => spec.get('strategy', spec.isSet('strategy', 'blueGreen') ? 'blueGreen' : 'canary');
const getRolloutDeploymentName = (spec) => spec.text('workloadRef', 'name') || spec.source.name;
const collectCanaryIdentifiers = (strategy, context) => {
    const { name } = strategy.source;
    const readLabels = (...keys) => Object.assign({}, ...keys.map((key) => (0,selecting/* asStringMap */._T)(strategy.get(key, 'labels').value)));
    const services = ['stableService', 'canaryService', 'activeService', 'previewService'].map((key) => strategy.text(key));
    return {
        // The pods are named after the Rollout, even if its `workloadRef` refers to a Deployment with another name.
        deployment: name,
        services: [name, ...services.filter(Boolean)],
        appLabelValues: listSelectorLabelValues(strategy.source, getRolloutDeploymentName(getSpecField(strategy.source)), context),
        canaryService: strategy.text('canaryService') || strategy.text('previewService'),
        stableService: strategy.text('stableService'),
        sharesLabelsWithStable: true,
        canaryOnlyLabels: readLabels('canaryMetadata', 'previewMetadata'),
        sharesOneService: !strategy.isSet('trafficRouting'),
        switchesSelector: strategy.key === 'blueGreen',
    };
};
const convertStrategyAnalyses = (strategy, context) => {
    const steps = strategy.items('steps');
    const analyses = [
        ...['analysis', 'prePromotionAnalysis', 'postPromotionAnalysis'].map((key) => strategy.get(key)),
        ...steps.map((step) => step.get('analysis')),
    ].filter((field) => field.isSet());
    const experiments = steps.map((step) => step.get('experiment', 'analyses')).filter((field) => field.isSet());
    const names = collectCanaryIdentifiers(strategy, context);
    return convertArgoAnalyses(analyses, experiments, { migrationContext: context, names });
};
const convertNotificationAnnotations = (source) => getRootField(source)
    .children('metadata', 'annotations')
    .filter((annotation) => annotation.key.startsWith('notifications.argoproj.io/subscribe.'))
    .map((annotation) => convertAlertProvider(annotation, annotation.key.split('.').at(-1) ?? ''));
const convertRolloutSpec = (spec, context) => {
    const { source } = spec;
    const reference = spec.get('workloadRef');
    const hasOwnPods = spec.isSet('template') && spec.isSet('selector');
    if (!reference.isSet() && !hasOwnPods)
        return [buildIncompleteObjectRow(spec, '`template` with a `selector`, and no `workloadRef`')];
    const unsupportedRow = checkWorkloadKindSupported(reference);
    if (unsupportedRow !== null)
        return [unsupportedRow];
    const rows = [];
    if (reference.isSet()) {
        rows.push(...convertDeploymentReference(reference, context));
    }
    else {
        const name = getRootField(source).get('metadata', 'name');
        rows.push(Row.config(name, { deployment: source.name }), buildImageInputRow(name, spec.get('template'), source.name));
    }
    const strategy = getArgoStrategyField(spec);
    rows.push(convertSourceNamespace(source), ...convertProgressDeadline(spec), ...applyFieldMappings(spec, rollout_SPEC_FIELD_MAPPINGS), ...applyFieldMappings(strategy, STRATEGY_FIELD_MAPPINGS));
    if (strategy.key === 'canary')
        rows.push(...convertCanaryStrategy(strategy, context));
    else
        rows.push(...convertBlueGreenStrategy(strategy, context));
    rows.push(...convertArgoCanaryPodSettings(strategy), ...convertRollbackWindow(spec.get('rollbackWindow')), ...convertStrategyAnalyses(strategy, context), ...convertNotificationAnnotations(source));
    return rows;
};
const convertArgoRollout = (source, context) => ({
    tool: 'Argo Rollouts',
    field: getSpecField(source),
    rows: convertRolloutSpec(getSpecField(source), context),
});

// EXTERNAL MODULE: ./lib/base/kube/json-patch.js
var json_patch = __webpack_require__(38390);
// EXTERNAL MODULE: ./lib/base/kube/service-host.js
var service_host = __webpack_require__(38999);
;// CONCATENATED MODULE: ./lib/migrate/cutover/routes.js




/** The fields in which the supported route kinds list their weighted backends. */
const BACKEND_LIST_KEYS = ['backendRefs', 'services', 'route', 'backends', 'alternateBackends'];
const BACKEND_NAME_PATHS = [['destination', 'host'], ['serviceName'], ['service'], ['name']];
const toFieldJsonPointer = ({ path }) => path.map((key) => `/${(0,json_patch/* escapePointerSegment */.mE)(String(key))}`).join('');
const listBackendFields = (field) => BACKEND_LIST_KEYS.includes(field.key) && Array.isArray(field.value)
    ? field.items()
    : field.children().flatMap(listBackendFields);
const buildBackendPatchOperations = (backend, { oldService, newService, canaryService, canarySubset }, isSoleBackend) => {
    const field = BACKEND_NAME_PATHS.map((path) => backend.get(...path)).find((candidate) => candidate.text() !== '');
    if (field === undefined || !['', 'Service'].includes(backend.text('kind')))
        return [];
    const { namespace } = backend.source;
    const service = (0,service_host/* parseServiceHost */.T1)(field.text(), backend.text('namespace') || (namespace ?? ''));
    if (service === null || service.namespace !== namespace)
        return [];
    const guard = json_patch/* JsonPatch */.zs.test(toFieldJsonPointer(field), field.text());
    const isCanary = service.name === canaryService ||
        (service.name === oldService && backend.text('destination', 'subset') === canarySubset);
    if (isCanary) {
        if (isSoleBackend || (backend.number('weight') ?? 0) > 0)
            return [];
        return [guard, json_patch/* JsonPatch */.zs.remove(toFieldJsonPointer(backend))];
    }
    if (service.name !== oldService || oldService === newService)
        return [];
    return [guard, json_patch/* JsonPatch */.zs.add(toFieldJsonPointer(field), (0,service_host/* replaceServiceInHost */.Xe)(field.text(), newService))];
};
/**
 * True if the backend is the only one in its route rule, so that removing it would leave the rule empty. Always false
 * in an OpenShift Route's `alternateBackends`, because the Route has another backend outside that list.
 */
const isOnlyBackendOfRule = ({ source, path }) => path.at(-2) !== 'alternateBackends' && getRootField(source).items(...path.slice(0, -1)).length === 1;
const listRouteObjectsToMigrate = ({ sources, catalog }) => sources.filter(({ groupKind }) => catalog.routeKinds.some(({ kind, group }) => groupKind === `${kind}.${group}`));
/**
 * Builds the JSON patches that remove the canary backend from each route and point stable's backend at its new Service.
 * Backends are patched last to first, so that the indexes stay valid. A patch never contains a whole rule, because the
 * rule's headers may be secrets.
 */
const buildCutoverRoutePatches = (routes, rewrite) => routes.map((route) => ({
    route,
    operations: listBackendFields(getSpecField(route))
        .toReversed()
        .flatMap((backend) => buildBackendPatchOperations(backend, rewrite, isOnlyBackendOfRule(backend))),
}));
const selectNonEmptyRoutePatches = (routePatches) => routePatches.filter(({ operations }) => operations.length > 0);
const buildRoutePatchCommands = (routePatches) => selectNonEmptyRoutePatches(routePatches).map(({ route, operations }) => formatKubectlPatch(route, operations));
/**
 * Returns a note that a Service must be kept because a route still refers to it after patching, or null if none does.
 * Annotations are searched too, because an ALB Ingress has its backends there.
 */
const explainRemainingServiceReference = (routePatches, service) => {
    const referringPatch = routePatches.find(({ route, operations }) => {
        const patchedRoute = getRootField({ ...route, content: (0,json_patch/* applyJsonPatch */.Zw)(route.content, operations) });
        const actions = patchedRoute
            .children('metadata', 'annotations')
            .filter((annotation) => annotation.key.includes('/actions.'));
        const text = [JSON.stringify(patchedRoute.get('spec').value), ...actions.map((action) => action.text())].join();
        return text.split(/[^a-z0-9-]+/).includes(service);
    });
    if (referringPatch === undefined)
        return null;
    return `The Service \`${service}\` is kept and points to the Deployment, because \`${formatSourceName(referringPatch.route)}\` still refers to it. Remove that reference, then delete the Service.`;
};

;// CONCATENATED MODULE: ./lib/migrate/cutover/argo-state.js
// Finds the objects that must change to replace an Argo Rollout with a Deployment (the cutover), and the conditions
// that make this unsafe.






// Argo Rollouts manages this label and this annotation. Source: argo-rollouts 9f8d111, service/service.go and
// rollout/trafficrouting/istio/controller.go.
const ROLLOUTS_HASH_LABEL = 'rollouts-pod-template-hash';
const MANAGED_BY_ROLLOUTS_ANNOTATION = 'argo-rollouts.argoproj.io/managed-by-rollouts';
const getRolloutStrategy = (rollout) => getArgoStrategyField(getSpecField(rollout));
const hasWorkloadRef = (rollout) => getSpecField(rollout).isSet('workloadRef');
const getDestinationRuleSettings = (rollout) => getRolloutStrategy(rollout).get('trafficRouting', 'istio', 'destinationRule');
const withoutRolloutsHashLabel = ({ value }) => Object.fromEntries(Object.entries((0,selecting/* asStringMap */._T)(value)).filter(([key]) => key !== ROLLOUTS_HASH_LABEL));
/** Returns the labels that Argo Rollouts adds to the stable or active pods. A Service may select by them. */
const getStableMetadataLabels = (rollout) => {
    const strategy = getRolloutStrategy(rollout);
    const key = strategy.key === 'canary' ? 'stableMetadata' : 'activeMetadata';
    return (0,selecting/* asStringMap */._T)(strategy.get(key, 'labels').value);
};
const isPodOfRollout = (pod, rollout) => {
    const metadata = getRootField(pod).get('metadata');
    const owner = metadata.text('ownerReferences', 0, 'name');
    const deploymentReplicaSet = `${getRolloutDeploymentName(getSpecField(rollout))}-${metadata.text('labels', 'pod-template-hash')}`;
    return owner === `${rollout.name}-${metadata.text('labels', ROLLOUTS_HASH_LABEL)}` || owner === deploymentReplicaSet;
};
/**
 * Lists the pods that a Service selects once Argo's hash label is removed from its selector. Terminated pods are
 * excluded.
 */
const listPodsSelectedByService = (service, sources) => {
    const selector = getSpecField(service).get('selector');
    const isPodSelected = (pod) => (0,selecting/* matchesLabelSelector */.h6)({ matchLabels: withoutRolloutsHashLabel(selector), matchExpressions: [] }, (0,selecting/* asStringMap */._T)(getRootField(pod).get('metadata', 'labels').value));
    const isPodTerminated = (pod) => ['Succeeded', 'Failed'].includes(getRootField(pod).text('status', 'phase'));
    if (selector.children().length === 0)
        return [];
    return sources.filter((source) => isSourceOfKind(source, objects/* POD */.Sm) && !isPodTerminated(source) && isPodSelected(source));
};
const hasRolloutsHashSelector = (service) => getSpecField(service).isSet('selector', ROLLOUTS_HASH_LABEL);
const findArgoCutoverBlocker = ({ rollout, deployment, sources, services, exclusiveServices, }) => {
    const status = getRootField(rollout).get('status');
    const strategy = getRolloutStrategy(rollout);
    if (status.text('phase') === '')
        return 'The Rollout has no `status.phase`. Its controller is missing, or too old to report when it has released the Services.';
    if (status.text('phase') !== 'Healthy' || status.text('stableRS') !== status.text('currentPodHash'))
        return `The Rollout is \`${status.text('phase')}\`, so its template may differ from the serving pods. Let the rollout finish, or revert it if it was aborted, then rerun \`migrate\`.`;
    if (getSpecField(rollout).number('replicas') === 0)
        return 'The Rollout has no pods, so you can replace it with a Deployment directly.';
    const plugins = strategy
        .children('trafficRouting', 'plugins')
        .filter((plugin) => !/gatewayapi|contour|openshift/i.test(plugin.key));
    const unsupportedField = [strategy.get('pingPong'), strategy.get('trafficRouting', 'appMesh'), ...plugins].find((field) => field.isSet());
    if (unsupportedField !== undefined)
        return `Cutover is not supported for \`${unsupportedField.key}\`.`;
    const deploymentExists = findReferencedSource(sources, rollout, objects/* DEPLOYMENT */.uH, deployment.name) !== null;
    if (deploymentExists !== hasWorkloadRef(rollout))
        return `The Deployment \`${deployment.name}\` ${deploymentExists ? 'already exists next to the Rollout. Delete it if it is a leftover' : 'does not exist. Apply it'}, then rerun \`migrate\`.`;
    const overbroadService = services.find((service) => hasRolloutsHashSelector(service) &&
        (!exclusiveServices.includes(service) || getSpecField(service).children('selector').length === 1));
    if (overbroadService !== undefined)
        return `Only Argo's hash limits \`${formatSourceName(overbroadService)}\` to these pods. Give it a selector that matches only them, then rerun \`migrate\`.`;
    if (hasWorkloadRef(rollout) && Object.keys(getStableMetadataLabels(rollout)).length > 0)
        return "Argo adds pod labels that the Deployment's pods would lack. Move them from the strategy to the pod template, release that change, then rerun `migrate`.";
    return null;
};
const collectArgoCutoverState = (rollout, context) => {
    const { sources } = context;
    const belongsToRollout = (pod) => isPodOfRollout(pod, rollout);
    // A Service that selects a different pod template hash belongs to another Rollout.
    const hashes = ['', getRootField(rollout).text('status', 'stableRS')];
    const services = sources.filter((source) => isSourceOfKind(source, objects/* SERVICE */.YV) &&
        hashes.includes(getSpecField(source).text('selector', ROLLOUTS_HASH_LABEL)) &&
        listPodsSelectedByService(source, sources).some(belongsToRollout));
    const rule = findReferencedSource(sources, rollout, DESTINATION_RULE, getDestinationRuleSettings(rollout).text('name'));
    const stable = rule === null ? '' : (getSpecField(rule).text('host').split('.')[0] ?? '');
    const canaryService = getRolloutStrategy(rollout).text('canaryService');
    // The canary Ingress for ingress-nginx is deleted with the Rollout, so it needs no patch.
    const routes = listRouteObjectsToMigrate(context).filter((route) => !(isSourceOwnedBy(route, rollout) && route.groupKind.startsWith('Ingress.')));
    const routePatches = buildCutoverRoutePatches(routes, {
        oldService: stable,
        newService: stable,
        canaryService,
        canarySubset: getDestinationRuleSettings(rollout).text('canarySubsetName'),
    });
    // The canary Service counts as unused only if its route was found. Otherwise a route that `migrate` did not read, for
    // example in another namespace, may still refer to the Service.
    const isRouteRead = selectNonEmptyRoutePatches(routePatches).length > 0 || routes.length < listRouteObjectsToMigrate(context).length;
    const hasRouter = getRolloutStrategy(rollout).isSet('trafficRouting');
    const isUnusedCanaryService = (source) => isSourceOfKind(source, objects/* SERVICE */.YV) &&
        source.name === canaryService &&
        explainRemainingServiceReference(routePatches, canaryService) === null;
    return {
        rollout,
        deployment: {
            groupKind: formatKindWithGroup(objects/* DEPLOYMENT */.uH),
            name: getRolloutDeploymentName(getSpecField(rollout)),
            namespace: rollout.namespace,
        },
        sources,
        services,
        exclusiveServices: services.filter((service) => listPodsSelectedByService(service, sources).every(belongsToRollout)),
        destinationRule: rule,
        routePatches,
        unusedServices: isRouteRead || !hasRouter ? sources.filter(isUnusedCanaryService) : [],
    };
};

;// CONCATENATED MODULE: ./lib/migrate/cutover/argo.js









/**
 * Builds the commands that create a Deployment from the Argo Rollout's pod template. They read the template when they
 * run, because it may hold secrets and must not appear in the generated script.
 */
const buildCreateDeploymentCommands = ({ rollout, deployment }) => {
    const spec = getSpecField(rollout);
    const strategy = getRolloutStrategy(rollout);
    const pickSetFields = (field, ...keys) => Object.fromEntries(keys
        .map((key) => field.get(key))
        .filter((field) => field.isSet())
        .map((subfield) => [subfield.key, subfield.value]));
    const rollingUpdate = pickSetFields(strategy, 'maxSurge', 'maxUnavailable');
    const labels = getStableMetadataLabels(rollout);
    const extraSpec = {
        ...pickSetFields(spec, 'minReadySeconds', 'revisionHistoryLimit', 'progressDeadlineSeconds'),
        ...(Object.keys(rollingUpdate).length > 0 ? { strategy: { rollingUpdate } } : {}),
        ...(Object.keys(labels).length > 0 ? { template: { metadata: { labels } } } : {}),
    };
    const manifest = [
        `${formatKubectlPrefix(rollout)} create -f - <<EOF`,
        `{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "${deployment.name}"}, "spec": {"replicas": 0,`,
        ` "selector": ${formatKubectlGetSubstitution(rollout, 'spec.selector')},`,
        ` "template": ${formatKubectlGetSubstitution(rollout, 'spec.template')}}}`,
        'EOF',
    ];
    const commands = [manifest.join('\n')];
    if (Object.keys(extraSpec).length > 0)
        commands.push(formatKubectlPatch(deployment, { spec: extraSpec }));
    return commands;
};
/**
 * The script waits until Argo Rollouts has observed the patch, because the controller would otherwise undo the
 * following commands.
 */
const buildPatchRolloutAndWaitCommands = (rollout, operation) => [
    formatKubectlPatch(rollout, [operation]),
    formatKubectlCommand('wait', rollout, `--for=jsonpath='{.status.observedGeneration}'="${formatKubectlGetSubstitution(rollout, 'metadata.generation')}"`, '--timeout=5m'),
];
const buildStartDeploymentCommands = (state) => {
    const { rollout, deployment, sources } = state;
    const isScaledDownByArgo = !['', 'never'].includes(getSpecField(rollout).text('workloadRef', 'scaleDown'));
    const commands = [`replicas=${formatKubectlGetSubstitution(rollout, 'status.replicas')}`];
    if (!hasWorkloadRef(rollout))
        commands.push(...buildCreateDeploymentCommands(state));
    if (isScaledDownByArgo) {
        commands.push(...buildPatchRolloutAndWaitCommands(rollout, json_patch/* JsonPatch */.zs.add('/spec/workloadRef/scaleDown', 'never')));
    }
    commands.push(...findWorkloadAutoscalers(deployment, sources).map(buildPinAutoscalerCommand), ...buildScaleAndWaitCommands(deployment));
    return commands;
};
/** Builds the commands that remove Argo's hash label from the subsets of a DestinationRule. */
const buildRemoveSubsetHashLabelCommands = (destinationRule) => {
    const operations = [];
    for (const subset of getSpecField(destinationRule).items('subsets')) {
        const labels = subset.get('labels');
        if (!labels.isSet(ROLLOUTS_HASH_LABEL))
            continue;
        operations.push(json_patch/* JsonPatch */.zs.test(toFieldJsonPointer(subset.get('name')), subset.text('name')), json_patch/* JsonPatch */.zs.add(toFieldJsonPointer(labels), withoutRolloutsHashLabel(labels)));
    }
    if (operations.length === 0)
        return [];
    // The generated script waits for the proxies to update. A proxy whose subset still selects Argo's hash label would
    // not find any of the new Deployment's pods.
    return [formatKubectlPatch(destinationRule, operations), DRAIN_COMMAND];
};
const buildDetachRolloutCommands = ({ rollout, services, destinationRule, routePatches, }) => {
    const labels = getStableMetadataLabels(rollout);
    const strategy = { canary: Object.keys(labels).length > 0 ? { stableMetadata: { labels } } : {} };
    const commands = [...buildPatchRolloutAndWaitCommands(rollout, json_patch/* JsonPatch */.zs.add('/spec/strategy', strategy))];
    for (const service of services.filter(hasRolloutsHashSelector)) {
        commands.push(formatKubectlPatch(service, {
            metadata: { annotations: { [MANAGED_BY_ROLLOUTS_ANNOTATION]: null } },
            spec: { selector: { [ROLLOUTS_HASH_LABEL]: null } },
        }));
    }
    // Removes the owner references from routes that the Rollout owns, such as a TrafficSplit. They would otherwise be
    // garbage-collected when the Rollout is deleted.
    for (const { route } of routePatches) {
        if (!isSourceOwnedBy(route, rollout))
            continue;
        commands.push(formatKubectlPatch(route, [json_patch/* JsonPatch */.zs.remove('/metadata/ownerReferences')]));
    }
    commands.push(...buildRoutePatchCommands(routePatches));
    if (destinationRule !== null)
        commands.push(...buildRemoveSubsetHashLabelCommands(destinationRule));
    return commands;
};
const buildDrainRolloutPodsCommands = ({ deployment, exclusiveServices }) => {
    const replicaSetsJsonPath = String.raw `'{range .items[?(@.spec.replicas>0)]}{.metadata.ownerReferences[0].name} {.metadata.labels.pod-template-hash}{"\n"}{end}'`;
    if (exclusiveServices.length === 0)
        return [];
    return [
        `hash=$(${formatKubectlPrefix(deployment)} get replicasets -l pod-template-hash -o jsonpath=${replicaSetsJsonPath} | awk -v name=${(0,quote/* quoteShellWord */.B)(deployment.name)} '$1 == name { print $2 }')`,
        'test -n "$hash"',
        ...exclusiveServices.map((service) => formatPatchWithShellVariables(service, '{"spec":{"selector":{"pod-template-hash":"$hash"}}}')),
        DRAIN_COMMAND,
    ];
};
const buildArgoCutoverSteps = (state) => {
    const { rollout, deployment, sources, exclusiveServices, routePatches, unusedServices } = state;
    const scaleTargetRef = { apiVersion: objects/* DEPLOYMENT */.uH.apiVersion, kind: objects/* DEPLOYMENT */.uH.kind, name: deployment.name };
    const routeGuards = selectNonEmptyRoutePatches(routePatches).map(({ route }) => buildAssertObjectUnchangedCommand(route, 'metadata.generation'));
    return [
        {
            description: GUARD_STEP_DESCRIPTION,
            commands: [buildAssertObjectUnchangedCommand(rollout, 'status.phase', 'status.currentPodHash'), ...routeGuards],
        },
        {
            description: "Start the Deployment with the Rollout's pod template and replica count.",
            commands: buildStartDeploymentCommands(state),
        },
        {
            description: 'Detach the Services and route from the Rollout. Both sets of pods serve traffic.',
            commands: buildDetachRolloutCommands(state),
        },
        {
            description: "Point the Services at the Deployment's pods only, and wait for proxies to update.",
            commands: buildDrainRolloutPodsCommands(state),
        },
        {
            description: 'Delete the Rollout, its pods and the objects that only it used.',
            commands: [
                formatKubectlCommand('delete', rollout, '--cascade=foreground'),
                ...unusedServices.map((service) => formatKubectlCommand('delete', service)),
            ],
        },
        {
            description: "Restore the Services' original selectors. Do not skip this, or they will not select the next version.",
            commands: exclusiveServices
                .filter((service) => !unusedServices.includes(service))
                .map((service) => formatKubectlPatch(service, { spec: { selector: { 'pod-template-hash': null } } })),
        },
        {
            description: 'Point the autoscaler at the Deployment.',
            commands: [
                ...findWorkloadAutoscalers(rollout, sources).map((autoscaler) => formatKubectlPatch(autoscaler, { spec: { scaleTargetRef } })),
                ...findWorkloadAutoscalers(deployment, sources).flatMap((autoscaler) => buildRestoreAutoscalerCommands(autoscaler)),
            ],
        },
    ];
};
/** Plans the cutover from an Argo Rollout to a Deployment. `context` must contain only the Rollout's namespace. */
const planArgoCutover = (rollout, context) => {
    const state = collectArgoCutoverState(rollout, context);
    const blocker = findArgoCutoverBlocker(state);
    if (blocker !== null)
        return (0,units/* problem */.CC)(blocker);
    const { services, exclusiveServices, routePatches, deployment, unusedServices } = state;
    const routes = selectNonEmptyRoutePatches(routePatches).map(({ route }) => route);
    const manualTasksBefore = [...buildSuspendSyncNotes([rollout, ...services, ...routes])];
    for (const service of services) {
        if (exclusiveServices.includes(service))
            continue;
        manualTasksBefore.push(`\`${formatSourceName(service)}\` also selects other pods and is left unchanged. The Rollout's pods leave it as in a rolling update.`);
    }
    const manualTasksAfter = [];
    const canary = getRolloutStrategy(rollout).text('canaryService');
    if (canary !== '' && unusedServices.length === 0) {
        const keptServiceNote = `The Service \`${canary}\` is kept, because its backend entry was not found in any route in this namespace. Delete it once nothing refers to it.`;
        manualTasksAfter.push(explainRemainingServiceReference(routePatches, canary) ?? keptServiceNote);
    }
    manualTasksAfter.push(`In your manifests, replace the Rollout with the Deployment \`${deployment.name}\`, including its \`replicas\`.`);
    for (const service of unusedServices)
        manualTasksAfter.push(`Remove \`${formatSourceName(service)}\` from your manifests.`);
    for (const source of [...routes, ...findWorkloadAutoscalers(rollout, state.sources)]) {
        manualTasksAfter.push(`Update \`${formatSourceName(source)}\` in your manifests to match the cluster.`);
    }
    return (0,units.ok)({ manualTasksBefore, steps: buildArgoCutoverSteps(state), manualTasksAfter });
};

;// CONCATENATED MODULE: ./lib/migrate/cutover/flagger.js








const FLAGGER_FINALIZER = 'finalizer.flagger.app';
/**
 * For these Flagger providers, `migrate` generates no script to switch away from Flagger. They select the pods of
 * Flagger's primary Deployment through their own resources instead of a Service.
 */
const PROVIDERS_WITHOUT_CUTOVER = ['appmesh', 'gloo', 'kuma', 'knative'];
const NO_ROUTE_REASON = 'No route managed by Flagger was found. If Flagger runs without a router, set `provider: kubernetes` on the Canary, then rerun `migrate`.';
const serializeNormalizedPodSpec = (deployment) => (0,shape/* toCanonicalJson */.s5)(getSpecField(deployment).get('template', 'spec').value).replaceAll('-primary"', '"');
const findCutoverBlocker = (canary, target, primary) => {
    const status = getRootField(canary).get('status');
    if (!['Initialized', 'Succeeded', 'Failed'].includes(status.text('phase')) || status.number('canaryWeight'))
        return `A rollout is in progress (\`${status.text('phase')}\`). Rerun \`migrate\` when it has finished.`;
    if (serializeNormalizedPodSpec(target) === serializeNormalizedPodSpec(primary))
        return null;
    return `\`${formatSourceName(target)}\` differs from the serving pods, for example after a failed release. A cutover would send it all traffic. Revert it to match \`${primary.name}\`, then rerun \`migrate\`.`;
};
/** Lists the ConfigMaps and Secrets that Flagger copies for the primary, as `configmap/NAME` and `secret/NAME`. */
const listFlaggerTrackedConfigs = (canary) => getRootField(canary)
    .children('status', 'trackedConfigs')
    .map((field) => field.key);
const toConfigMapOrSecretRef = ({ namespace }, key, suffix = '') => ({
    groupKind: key.startsWith('secret/') ? 'secret' : 'configmap',
    name: `${key.slice(key.indexOf('/') + 1)}${suffix}`,
    namespace,
});
/**
 * Builds a command that fails if a ConfigMap or Secret differs from Flagger's `-primary` copy of it. It compares
 * checksums, because the script traces its commands and would otherwise print the Secret's data.
 */
const buildChecksumCompareCommand = (canary, key) => {
    const formatChecksumCommand = (suffix) => `"$({ ${formatKubectlCommand('get', toConfigMapOrSecretRef(canary, key, suffix), "-o jsonpath='{.data}'")} || echo unread${suffix}; } | cksum)"`;
    return `test ${formatChecksumCommand('')} = ${formatChecksumCommand('-primary')}`;
};
const buildDeleteCanaryCommands = (canary) => {
    const allFinalizers = getRootField(canary)
        .items('metadata', 'finalizers')
        .map((finalizer) => finalizer.text());
    const commands = [];
    if (allFinalizers.includes(FLAGGER_FINALIZER)) {
        const finalizers = allFinalizers.filter((finalizer) => finalizer !== FLAGGER_FINALIZER);
        commands.push(formatKubectlPatch(canary, { metadata: { finalizers }, spec: { revertOnDeletion: false } }));
    }
    commands.push(formatKubectlCommand('delete', canary, '--cascade=orphan'));
    return commands;
};
/**
 * Builds the commands that point the Services of Flagger's primary Deployment at the user's Deployment. The two
 * Deployments' selectors differ in one label.
 */
const buildServiceSelectorPatches = ({ target, primary, sources }) => getSpecField(primary)
    .children('selector', 'matchLabels')
    .flatMap((label) => {
    const selector = { [label.key]: getSpecField(target).text('selector', 'matchLabels', label.key) };
    return sources
        .filter((source) => isSourceOfKind(source, objects/* SERVICE */.YV) && getSpecField(source).text('selector', label.key) === label.text())
        .map((service) => formatKubectlPatch(service, { spec: { selector } }));
});
/**
 * Builds the commands that copy Istio's `trafficPolicy` to a new DestinationRule for the Service that clients call.
 * Flagger sets the policy only for its `-primary` and `-canary` Services, which get no traffic once Flagger is removed.
 */
const buildCopyTrafficPolicyCommands = ({ canary, sources }) => {
    const apex = getApexServiceName(getSpecField(canary));
    const rule = findReferencedSource(sources, canary, DESTINATION_RULE, `${apex}-primary`);
    const trafficPolicy = rule === null ? undefined : getSpecField(rule).get('trafficPolicy').value;
    const hasApexRule = sources.some((source) => isSourceOfKind(source, DESTINATION_RULE) &&
        [source.name, getSpecField(source).text('host').split('.')[0]].includes(apex));
    if (rule === null || trafficPolicy === undefined || hasApexRule)
        return [];
    const copy = {
        apiVersion: getRootField(rule).text('apiVersion'),
        kind: DESTINATION_RULE.kind,
        metadata: { name: apex },
        spec: { host: apex, trafficPolicy },
    };
    return [`${formatKubectlPrefix(canary)} create -f - <<'EOF'\n${JSON.stringify(copy)}\nEOF`];
};
/**
 * Lists the `-primary` copies of ConfigMaps and Secrets that Flagger made for this Canary only. A copy that another
 * Canary tracks is left out, because both primary Deployments may use it.
 */
const listUnsharedFlaggerConfigCopies = ({ canary, sources }) => {
    const sharedConfigs = sources
        .filter((source) => source !== canary && isSourceOfKind(source, FLAGGER_CANARY_KIND))
        .flatMap(listFlaggerTrackedConfigs);
    return listFlaggerTrackedConfigs(canary)
        .filter((key) => !sharedConfigs.includes(key))
        .map((key) => toConfigMapOrSecretRef(canary, key, '-primary'));
};
const buildFlaggerCutoverSteps = (state) => {
    const { canary, target, primary, sources, routePatches, unusedObjects } = state;
    const autoscalers = findWorkloadAutoscalers(target, sources);
    const primaryAutoscalers = findWorkloadAutoscalers(primary, sources).filter((autoscaler) => isSourceOwnedBy(autoscaler, canary));
    const guards = [target, ...selectNonEmptyRoutePatches(routePatches).map(({ route }) => route)].map((source) => buildAssertObjectUnchangedCommand(source, 'metadata.generation'));
    return [
        {
            description: GUARD_STEP_DESCRIPTION,
            commands: [buildAssertObjectUnchangedCommand(canary, 'status.phase'), ...guards],
        },
        {
            description: "Stop if a ConfigMap or Secret differs from the primary's copy, because that change was never promoted.",
            commands: listFlaggerTrackedConfigs(canary).map((key) => buildChecksumCompareCommand(canary, key)),
        },
        {
            description: 'Delete the Canary and orphan its objects. The primary keeps serving.',
            commands: buildDeleteCanaryCommands(canary),
        },
        {
            description: "Scale your Deployment to the primary's replica count.",
            commands: [
                `replicas=${formatKubectlGetSubstitution(primary, 'spec.replicas')}`,
                ...autoscalers.map(buildPinAutoscalerCommand),
                ...buildScaleAndWaitCommands(target),
            ],
        },
        {
            description: 'Point the Services and route at it, and wait for proxies to update.',
            commands: [
                ...buildCopyTrafficPolicyCommands(state),
                ...buildServiceSelectorPatches(state),
                ...buildRoutePatchCommands(routePatches),
                DRAIN_COMMAND,
            ],
        },
        {
            description: "Delete Flagger's objects, which no longer get traffic.",
            commands: [...unusedObjects, ...primaryAutoscalers, primary, ...listUnsharedFlaggerConfigCopies(state)].map((source) => formatKubectlCommand('delete', source)),
        },
        {
            description: "Re-enable your autoscaler with the primary's replica range.",
            commands: autoscalers.flatMap((autoscaler) => buildRestoreAutoscalerCommands(autoscaler, primaryAutoscalers.find(({ groupKind }) => groupKind === autoscaler.groupKind))),
        },
    ];
};
/**
 * Plans the cutover from a Flagger Canary to its target Deployment. `context` must contain only the Canary's namespace.
 */
const planFlaggerCutover = (canary, context, provider) => {
    const { sources } = context;
    const spec = getSpecField(canary);
    if (PROVIDERS_WITHOUT_CUTOVER.includes(provider))
        return (0,units/* problem */.CC)(`Cutover is not supported for the provider \`${provider}\`, which does not select pods through Services alone.`);
    const targetName = spec.text('targetRef', 'name');
    const target = findReferencedSource(sources, canary, objects/* DEPLOYMENT */.uH, targetName);
    const primary = findReferencedSource(sources, canary, objects/* DEPLOYMENT */.uH, `${targetName}-primary`);
    if (target === null || primary === null)
        return (0,units/* problem */.CC)('The target Deployment or its primary does not exist, so Flagger has not initialised this Canary.');
    const blocker = findCutoverBlocker(canary, target, primary);
    if (blocker !== null)
        return (0,units/* problem */.CC)(blocker);
    const rerouting = {
        oldService: `${getApexServiceName(spec)}-primary`,
        newService: getServiceNameAfterCutover(spec, provider),
        canaryService: `${getApexServiceName(spec)}-canary`,
    };
    // For a user's Ingress or ApisixRoute, Flagger creates a second one for the canary.
    const canaryRoutes = listRouteObjectsToMigrate(context).filter((route) => isSourceOwnedBy(route, canary) && /^(?:Ingress|ApisixRoute)\./.test(route.groupKind));
    const routePatches = buildCutoverRoutePatches(listRouteObjectsToMigrate(context).filter((route) => !canaryRoutes.includes(route)), rerouting);
    // If no route was found, requests may reach Flagger's primary Deployment by an unknown path, so replacing it is
    // unsafe.
    if (provider !== 'kubernetes' && canaryRoutes.length === 0 && selectNonEmptyRoutePatches(routePatches).length === 0)
        return (0,units/* problem */.CC)(NO_ROUTE_REASON);
    const services = [rerouting.canaryService, rerouting.oldService].filter((name) => name !== rerouting.newService);
    const unreferencedServices = services.filter((name) => explainRemainingServiceReference(routePatches, name) === null);
    const unusedObjects = [
        ...canaryRoutes,
        ...sources.filter((source) => isSourceOfKind(source, objects/* SERVICE */.YV, DESTINATION_RULE) && unreferencedServices.includes(source.name)),
    ];
    const keptObjects = sources.filter((source) => isSourceOwnedBy(source, canary) &&
        !unusedObjects.includes(source) &&
        (isSourceOfKind(source, objects/* SERVICE */.YV) || listRouteObjectsToMigrate(context).includes(source)));
    return (0,units.ok)({
        manualTasksBefore: [
            ...buildSuspendSyncNotes([canary, target]),
            `Find everything other than this namespace's routes that refers to \`${rerouting.oldService}\` or its label, such as clients, policies, PodDisruptionBudgets and monitors. Make it cover \`${target.name}\` too.`,
        ],
        steps: buildFlaggerCutoverSteps({ canary, target, primary, sources, routePatches, unusedObjects }),
        manualTasksAfter: [
            ...services.flatMap((name) => explainRemainingServiceReference(routePatches, name) ?? []),
            'Remove the Canary from your manifests. Give the Deployment `replicas` or an autoscaler.',
            ...keptObjects.map((source) => `Add \`${formatSourceName(source)}\` to your manifests, using the output of \`kubectl get -o yaml\`.`),
        ],
    });
};

;// CONCATENATED MODULE: ./lib/migrate/k8s-deploy.js







// The inputs of Azure/k8s-deploy, each with its note for the migration report. Source: Azure/k8s-deploy 4fa6d56,
// action.yml.
const INPUT_MAPPINGS = [
    ['action strategy', Row.converted, 'The steps.'],
    ['token', Row.converted, "`github-token` defaults to the job's token."],
    ['imagepullsecrets', Row.manual, 'Add them to the manifest as `imagePullSecrets`.'],
    [
        'baseline-and-canary-replicas',
        Row.changed,
        'There is no baseline. The canary is compared with stable, and scaled to match its weight.',
    ],
    ['traffic-split-annotations', Row.manual, 'Add them to the TrafficSplit in your manifests.'],
    [
        'route-method',
        Row.manual,
        "The Service's selector is not switched. It needs a route that can split traffic, which the action discovers.",
    ],
    ['version-switch-buffer', Row.manual, 'Set `interval`, with a unit, for the time before the switch.'],
    ['force server-side', Row.manual, 'Pass this to the `kubectl apply` step for your other objects.'],
    [
        'annotate-resources annotate-namespace pull-images',
        Row.unsupported,
        'The action leaves no run annotations on objects.',
    ],
    [
        'private-cluster resource-group name resource-type',
        Row.manual,
        'Commands are not tunnelled through Azure. The runner must be able to reach the API server.',
    ],
    ['skip-tls-verify', Row.manual, 'TLS verification is configured in the kubeconfig.'],
    ['kubectl-version', Row.converted, 'Not needed, because the action does not run kubectl.'],
];
/**
 * Reads a step's input with `env` expressions substituted, because the generated workflow does not define those
 * variables.
 */
const readDeployStepInput = ({ job, step }, name) => step
    .text('with', name)
    .replace(/\$\{\{\s*env\.([\w-]+)\s*\}\}/g, (match, key) => [step, job, getRootField(step.source)].map((scope) => scope.text('env', key)).find(Boolean) ?? match);
const readMultilineStepInput = (deployStep, name) => readDeployStepInput(deployStep, name)
    .split('\n')
    .map((line) => line.trim())
    .filter(Boolean);
const getDeployStepAction = (deployStep) => /^(?:promote|reject)$/.exec(readDeployStepInput(deployStep, 'action').toLowerCase())?.[0] ?? 'deploy';
const listManifestPaths = (deployStep) => readMultilineStepInput(deployStep, 'manifests')
    .flatMap((line) => line.split(/[,;]/))
    .map((path) => path.trim().replace(/^(?:\.|\$\{\{\s*github\.workspace\s*\}\})\/|\/$/g, ''));
const findDeploymentsInManifests = (deployStep, { sources }) => {
    const paths = listManifestPaths(deployStep);
    return sources.filter((source) => isSourceOfKind(source, objects/* DEPLOYMENT */.uH) &&
        !source.file?.includes('{') &&
        paths.some((path) => path === '.' || `${source.file}/`.startsWith(`${path}/`)));
};
const buildStepInputRow = (field, name, value) => {
    const addedInputs = { [name]: value };
    const isComputedByWorkflow = /\$\{\{(?!\s*(?:secrets|vars|github)\.)/.test(value);
    if (!isComputedByWorkflow)
        return { ...Row.converted(field, `\`${name}\``), addedInputs };
    const text = `\`${name}\` uses a value computed by your workflow. Copy the step that produces it.`;
    return { ...Row.manual(field, text), addedInputs };
};
/** k8s-deploy sets each image on the containers that use the same image repository. */
const convertImagesInput = (deployStep, deployment) => {
    const field = deployStep.step.get('with', 'images');
    const images = readMultilineStepInput(deployStep, 'images');
    if (images.length === 0)
        return deployment === null ? [buildImageInputRow(field, null, '')] : [];
    const containers = deployment === null ? [] : getSpecField(deployment).items('template', 'spec', 'containers');
    const containerImages = [];
    for (const container of containers) {
        const repository = (0,image_name/* stripImageTagAndDigest */.VL)(container.text('image'));
        const image = images.find((candidate) => (0,image_name/* stripImageTagAndDigest */.VL)(candidate) === repository);
        if (image === undefined)
            continue;
        const name = container.text('name').replace(/[^\w-]/g, '');
        containerImages.push(containers.length > 1 ? `${name}=${image}` : image);
    }
    if (containerImages.length > 0)
        return [buildStepInputRow(field, 'image', containerImages.join('\n'))];
    const unmatchedImage = images.find((image) => deployment === null || (0,image_name/* stripImageTagAndDigest */.VL)(image).includes('${{'));
    if (unmatchedImage === undefined)
        return [
            Row.changed(field, 'No container in the Deployment uses these repositories, so the manifest is released unchanged.'),
        ];
    return [
        buildStepInputRow(field, 'image', unmatchedImage),
        Row.manual(field, 'The sources do not show which container gets which image. Check `image`.'),
    ];
};
const OTHER_OBJECTS_NOTE = "Only the Deployment's pod template is released. Apply other objects in an earlier step with `kubectl apply`.";
const convertWorkloadInputs = (deployStep, deployment) => {
    const field = deployStep.step.get('with', 'manifests');
    const rows = [];
    if (deployment === null) {
        const noDeploymentNote = 'No Deployment was found there. Create the variable `DEPLOYMENT` with its name. To release more than the image, pass its file as `manifest`.';
        rows.push({
            ...Row.manual(field, `${noDeploymentNote} ${OTHER_OBJECTS_NOTE}`),
            addedInputs: { deployment: toActionsExpression('vars.DEPLOYMENT') },
        });
    }
    else {
        rows.push({
            ...Row.manual(field, OTHER_OBJECTS_NOTE, { deployment: deployment.name }),
            addedInputs: { manifest: deployment.file ?? '' },
        });
    }
    const namespace = readDeployStepInput(deployStep, 'namespace') || (deployment?.namespace ?? '').replace(/.*\{.*/s, '');
    if (namespace !== '') {
        rows.push(buildStepInputRow(deployStep.step.get('with', 'namespace'), 'namespace', namespace));
    }
    rows.push(...convertImagesInput(deployStep, deployment));
    return rows;
};
/** Returns the job and all jobs that it depends on through `needs`, directly or indirectly. */
const listJobWithDependencies = (job) => {
    const names = new Set([job.key]);
    const getJobField = (name) => getRootField(job.source).get('jobs', name);
    for (const name of names) {
        // `needs` is either one job's name or a list of names.
        const needs = getJobField(name).get('needs');
        for (const dependency of [needs, ...needs.items()])
            names.add(dependency.text());
    }
    return [...names].map(getJobField).filter((field) => field.isSet());
};
/** Lists the GitHub environments of the jobs between two steps. Each of them may require a reviewer's approval. */
const listGitHubEnvironmentsBetweenSteps = (previous, next) => {
    const earlierJobs = listJobWithDependencies(previous.job).map((field) => field.key);
    return listJobWithDependencies(next.job)
        .filter((job) => !earlierJobs.includes(job.key))
        .map((job) => job.get('environment'))
        .filter((field) => field.isSet());
};
const convertStrategyToSteps = (first, deploySteps) => {
    const strategy = readDeployStepInput(first, 'strategy').toLowerCase();
    const field = first.step.get('with', 'strategy');
    if (!['canary', 'blue-green'].includes(strategy))
        return convertStepsToConfigRows(field, []);
    const forwardSteps = deploySteps.filter((deployStep) => getDeployStepAction(deployStep) !== 'reject');
    const canarySteps = [];
    const rows = [];
    for (const [index, deployStep] of forwardSteps.entries()) {
        if (getDeployStepAction(deployStep) !== 'deploy')
            continue;
        const percentage = parseFiniteNumber(readDeployStepInput(deployStep, 'percentage'));
        if (percentage) {
            rows.push(...applyFieldMappings(deployStep.step, [['with.percentage', Row.converted, 'The weights.']]));
        }
        else {
            rows.push(Row.changed(deployStep.step.get('with', 'percentage'), 'The percentage is not a literal number, so the first step uses 5%.'));
        }
        const next = forwardSteps[index + 1];
        const gates = next === undefined ? [deployStep.step.get('uses')] : listGitHubEnvironmentsBetweenSteps(deployStep, next);
        rows.push(...gates.map((gate) => Row.changed(gate, `Promotion is manual. ${APPROVAL_STEP_NOTE}`)));
        canarySteps.push({ weight: percentage || 5, intervalMs: ONE_MINUTE_MS, needsApproval: gates.length > 0 });
    }
    const steps = canarySteps.filter(({ weight }, index) => weight < 100 && weight !== canarySteps[index + 1]?.weight);
    if (strategy === 'blue-green')
        steps.push({ weight: 100, intervalMs: 10 * ONE_MINUTE_MS, needsApproval: false });
    return [...rows, ...convertStepsToConfigRows(field, steps)];
};
const convertTrafficSplitMethod = (deployStep) => {
    const field = deployStep.step.get('with', 'traffic-split-method');
    if (readDeployStepInput(deployStep, 'strategy').toLowerCase() !== 'canary')
        return applyFieldMappings(deployStep.step.get('with'), [
            ['traffic-split-method percentage', Row.converted, 'Not used with this strategy.'],
        ]);
    if (readDeployStepInput(deployStep, 'traffic-split-method').toLowerCase() !== 'smi')
        return [buildReplicaSplitRow(field)];
    // The names of the SMI objects are from Azure/k8s-deploy, src/strategyHelpers/canary/smiCanaryHelper.ts.
    return [
        Row.manual(field, 'k8s-deploy created the TrafficSplit `SERVICE-workflow-rollout` and objects ending in `-stable`. Keep only the `-stable` backend, and set `route`, `service` and `deployment` to these objects.'),
    ];
};
/** In k8s-deploy's `timeout`, a number without a unit means minutes. */
const convertTimeoutInput = (timeout) => {
    const text = timeout.text();
    if (parseFiniteNumber(text) === null)
        return mapDurationToConfig(timeout, 'ready-timeout');
    return [Row.config(timeout, { 'ready-timeout': `${text}m` })];
};
/** A `promote` step deploys its own manifests, which need not be the canary's. */
const promotesOtherFiles = (deployStep, first) => getDeployStepAction(deployStep) === 'promote' &&
    listManifestPaths(deployStep).some((path) => !listManifestPaths(first).includes(path));
const convertDeployStep = (deployStep, first, deployment) => {
    if (promotesOtherFiles(deployStep, first))
        return [
            Row.manual(deployStep.step, "This step deploys other files than the canary step. The new step releases this step's Deployment if it is in the sources, and makes the canary from it. Check `deployment`, `manifest` and `image`, and then remove this step."),
        ];
    if (getDeployStepAction(deployStep) !== 'deploy')
        return [
            Row.changed(deployStep.step, 'Remove this step. The action promotes or rolls back automatically. Add the tests that gated it to `checks`.'),
        ];
    const inputs = deployStep.step.get('with');
    return [
        ...convertWorkloadInputs(deployStep, deployment),
        ...convertTrafficSplitMethod(deployStep),
        ...convertTimeoutInput(inputs.get('timeout')),
        ...applyFieldMappings(inputs, INPUT_MAPPINGS),
        ...applyFieldMappings(deployStep.step, [
            ['uses name id', Row.converted, 'The new step.'],
            ['if env continue-on-error timeout-minutes', Row.manual, 'Copy this to the new step.'],
        ]),
    ];
};
const convertDeployStepsOfRelease = (first, deploySteps, deployment) => {
    const workflowNote = "This workflow's triggers, environment, build and login steps are not copied. Consider replacing this step in place with the new one. After a login step, it does not need `kubeconfig`.";
    const rows = [
        ...deploySteps.flatMap((deployStep) => convertDeployStep(deployStep, first, deployment)),
        ...convertStrategyToSteps(first, deploySteps),
        Row.remark(Row.manual(first.step, workflowNote)),
    ];
    return [...rows, ...deploySteps.flatMap(({ step }) => buildUnrecognisedFieldRows(step, rows))];
};
/** A k8s-deploy step belongs to an earlier release if it promotes or rejects that release, or raises its percentage. */
const isDeployStepOfSameRelease = (deployStep, [first, ...others]) => {
    if (first === undefined || readDeployStepInput(deployStep, 'namespace') !== readDeployStepInput(first, 'namespace'))
        return false;
    if (getDeployStepAction(deployStep) !== 'deploy')
        return true;
    const last = others.at(-1) ?? first;
    const getPercentage = (candidate) => parseFiniteNumber(readDeployStepInput(candidate, 'percentage')) ?? Number.NaN;
    return (getDeployStepAction(last) === 'deploy' &&
        readDeployStepInput(deployStep, 'manifests') === readDeployStepInput(first, 'manifests') &&
        getPercentage(deployStep) > getPercentage(last));
};
/** Returns one release for each Deployment that the k8s-deploy steps of a workflow or a composite action deploy. */
const convertK8sDeployWorkflow = (source, context) => {
    const deploySteps = [...getRootField(source).children('jobs'), getRootField(source).get('runs')]
        .flatMap((job) => job.items('steps').map((step) => ({ job, step })))
        .filter(({ step }) => /^azure\/k8s-deploy@/i.test(step.text('uses')));
    const groups = [];
    for (const deployStep of deploySteps) {
        const matchingGroups = groups.filter((group) => isDeployStepOfSameRelease(deployStep, group));
        const group = matchingGroups.findLast(([first]) => readDeployStepInput(first, 'manifests') === readDeployStepInput(deployStep, 'manifests')) ?? matchingGroups.at(-1);
        if (group === undefined)
            groups.push([deployStep]);
        else
            group.push(deployStep);
    }
    return groups.flatMap((group) => {
        const [first] = group;
        const promotion = group.findLast((deployStep) => promotesOtherFiles(deployStep, first)) ?? first;
        const promoted = findDeploymentsInManifests(promotion, context);
        const deployments = promoted.length > 0 ? promoted : findDeploymentsInManifests(first, context);
        return (deployments.length === 0 ? [null] : deployments).map((deployment) => ({
            tool: 'k8s-deploy',
            field: first.step,
            rows: convertDeployStepsOfRelease(first, group, deployment),
        }));
    });
};

;// CONCATENATED MODULE: ./lib/migrate/kruise.js





// The Rollout's fields are defined in openkruise/rollouts 0.6.2, api/v1beta1/rollout_types.go. `objectRef` and `weight`
// are from v1alpha1.
const kruise_STRATEGY_FIELD_MAPPINGS = [
    ['enableExtraWorkloadForCanary', Row.converted, 'The canary always has its own Deployment.'],
    ['failureThreshold', Row.unsupported, 'The ready threshold is not configurable.'],
    ['patchPodTemplateMetadata', Row.unsupported, 'Role-specific pod labels and annotations are not supported.'],
];
const convertKruiseRouteName = (field, kind) => {
    const name = field.text();
    return name === '' ? [] : [Row.config(field, { route: [`${kind}/${name}`] })];
};
const convertCustomNetworkRef = (networkRef) => {
    const kind = networkRef.text('kind');
    if (kind === 'DestinationRule')
        return [Row.converted(networkRef, 'Copied for the canary.')];
    return [
        ...convertKruiseRouteName(networkRef.get('name'), kind.toLowerCase()),
        ...applyFieldMappings(networkRef, [['apiVersion kind', Row.converted, '`route`']]),
    ];
};
const convertKruiseTrafficRouting = (routing) => {
    const ingress = routing.get('ingress');
    return [
        Row.config(routing.get('service'), { service: routing.text('service') }),
        ...convertKruiseRouteName(ingress.get('name'), ingress.text('classType') || 'nginx'),
        ...applyFieldMappings(ingress, [['classType', Row.converted, '`route`']]),
        ...convertKruiseRouteName(routing.get('gateway', 'httpRouteName'), 'httproute'),
        ...routing.items('customNetworkRefs').flatMap(convertCustomNetworkRef),
        ...applyFieldMappings(routing, [
            ['gracePeriodSeconds', Row.changed, 'Each weight is verified as far as the router allows.'],
        ]),
    ];
};
/**
 * Converts a Kruise Rollout's match condition to a value for the `match` input. Returns null unless the condition is an
 * exact or regex match on a single header.
 */
const convertKruiseMatchToMatchInput = (condition, router) => {
    const [header, ...otherHeaders] = condition.items('headers');
    if (header === undefined || otherHeaders.length > 0 || condition.children().length !== 1)
        return null;
    const [name, value, type] = [header.text('name'), header.text('value'), header.text('type')];
    // On ingress-nginx, Kruise reads this header's value as a cookie's name
    // (lua_configuration/trafficrouting_ingress/nginx.lua).
    if (router === 'nginx' && name === 'canary-by-cookie')
        return toMatchInput('cookie', { exact: value }, router);
    if (type === 'RegularExpression')
        return toMatchInput(name, { regex: value }, router);
    return ['', 'Exact'].includes(type) ? toMatchInput(name, { exact: value }, router) : null;
};
const convertKruiseMatch = (condition, isFirstOfSeveralSteps, router) => {
    const match = isFirstOfSeveralSteps ? convertKruiseMatchToMatchInput(condition, router) : null;
    if (match !== null)
        return Row.config(condition, { match });
    return Row.manual(condition, `Not converted. ${SINGLE_MATCH_NOTE} Matched users get the canary in the first step.`);
};
/** Reads a step's traffic weight, or else its percentage of replicas. Returns null if that is missing or 0. */
const readKruiseStepWeight = (step) => {
    const replicasPercentage = /^\d+%$/.exec(step.text('replicas'))?.[0] ?? '';
    const text = step.text('traffic') || step.text('weight') || replicasPercentage;
    return parseFiniteNumber(text.replace(/%$/, '')) || null;
};
/** Returns the `classType` of the Rollout's Ingress, or '' if it uses another kind of route. */
const readKruiseIngressType = (routings) => {
    const ingress = routings
        .items()
        .map((routing) => routing.get('ingress'))
        .find((field) => field.isSet());
    return ingress === undefined ? '' : ingress.text('classType') || 'nginx';
};
const convertKruiseSteps = (stepsField, splitsByReplicas, router) => {
    const sourceSteps = stepsField.items();
    const steps = [];
    const rows = [];
    for (const [index, step] of sourceSteps.entries()) {
        const matchRows = step
            .items('matches')
            .map((condition) => convertKruiseMatch(condition, index === 0 && sourceSteps.length > 1, router));
        const hasHeaderRouting = matchRows.some(({ status }) => status === 'carried');
        const weight = hasHeaderRouting ? 0 : readKruiseStepWeight(step);
        if (weight === null || weight === steps.at(-1)?.weight) {
            rows.push(Row.unsupported(step, 'Not converted, because it sets no new weight.'));
            continue;
        }
        const weightProblem = findStepWeightProblem(weight, steps, splitsByReplicas);
        if (weightProblem !== null) {
            rows.push(Row.unsupported(step, weightProblem));
            continue;
        }
        const duration = step.duration('pause', 'duration');
        steps.push({ weight, intervalMs: duration ?? 0, needsApproval: duration === null });
        rows.push(...matchRows);
        if (duration === null)
            rows.push(Row.changed(step.get('pause'), APPROVAL_STEP_NOTE));
        else
            rows.push(Row.converted(step.get('pause', 'duration'), '`interval`'));
        rows.push(...applyFieldMappings(step, [
            ['traffic weight', Row.converted, 'The weights.'],
            ['replicas', Row.changed, 'The canary is scaled to match its weight.'],
            ['requestHeaderModifier', Row.unsupported, 'Request headers cannot be modified for the canary.'],
        ]));
    }
    return [...rows, ...convertStepsToConfigRows(stepsField, steps)];
};
const convertKruiseSpec = (spec, context) => {
    const reference = [spec.get('workloadRef'), spec.get('objectRef', 'workloadRef')].find((field) => field.isSet());
    if (reference === undefined)
        return [buildIncompleteObjectRow(spec, '`workloadRef`')];
    const unsupportedRow = checkWorkloadKindSupported(reference);
    if (unsupportedRow !== null)
        return [unsupportedRow];
    const blueGreen = spec.get('strategy', 'blueGreen');
    const strategy = blueGreen.isSet() ? blueGreen : spec.get('strategy', 'canary');
    const routings = strategy.get('trafficRoutings');
    const splitsByReplicas = routings.items().length === 0;
    const rows = [...convertDeploymentReference(reference, context), convertSourceNamespace(spec.source)];
    if (splitsByReplicas)
        rows.push(buildReplicaSplitRow(routings));
    else
        rows.push(...routings.items().flatMap(convertKruiseTrafficRouting));
    rows.push(...convertKruiseSteps(strategy.get('steps'), splitsByReplicas, readKruiseIngressType(routings)), ...applyFieldMappings(strategy, kruise_STRATEGY_FIELD_MAPPINGS), ...applyFieldMappings(spec, [
        ['disabled strategy.paused', Row.changed, 'Disable the workflow, or send `command: pause`.'],
    ]));
    return rows;
};
const convertKruiseRollout = (source, context) => ({
    tool: 'OpenKruise',
    field: getSpecField(source),
    rows: convertKruiseSpec(getSpecField(source), context),
});

;// CONCATENATED MODULE: ./lib/migrate/print/files.js


const CHECKOUT_ACTION_REF = 'actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1';
const formatWorkflowPermissions = (inputs) => {
    const needsToken = Object.keys(inputs).some((key) => key.endsWith('-login'));
    return `permissions: { contents: read, pull-requests: write, statuses: write${needsToken ? ', id-token: write' : ''} }`;
};
const formatWorkflowJobSteps = (action, command, inputs) => `    runs-on: ubuntu-latest
    steps:
      - uses: ${CHECKOUT_ACTION_REF}
        with:
          persist-credentials: false
      - uses: ${action}
        with:
          command: ${command}
${formatConfigAsYaml(inputs).replace(/^(?=.)/gm, ' '.repeat(10))}`;
const formatReleaseWorkflow = (inputs, { releaseName, actionRef }) => `name: release ${releaseName}
on:
  push:
    branches: [main]
${formatWorkflowPermissions(inputs)}
concurrency: { group: release-${releaseName}, cancel-in-progress: false }
jobs:
  release:
    # needs: build # your job that pushes the image
${formatWorkflowJobSteps(actionRef, 'plan # remove after reviewing the plan', inputs)}`;
/** The rollback workflow has no concurrency group, so that it never waits in a queue. */
const formatRollbackWorkflow = ({ image: _, ...inputs }, { releaseName, actionRef }) => `name: roll back ${releaseName}
on: workflow_dispatch
${formatWorkflowPermissions(inputs)}
jobs:
  rollback:
${formatWorkflowJobSteps(actionRef, 'rollback', { 'skip-analysis': 'true', ...inputs })}`;
/** Builds the config file, the release workflow and, if needed, the rollback workflow. */
const buildMigrationFiles = (config, inputs, naming, hasRollback) => {
    const { releaseName, isOnlyRelease } = naming;
    const path = isOnlyRelease ? GENERATED_CONFIG_PATH : `.github/canary/${releaseName}.yml`;
    const stepInputs = {
        ...(isOnlyRelease ? {} : { config: path }),
        ...inputs,
        kubeconfig: toActionsExpression('secrets.KUBECONFIG'),
    };
    const files = [
        { path, text: formatConfigAsYaml(config) },
        { path: `.github/workflows/release-${releaseName}.yml`, text: formatReleaseWorkflow(stepInputs, naming) },
    ];
    if (hasRollback) {
        files.push({
            path: `.github/workflows/rollback-${releaseName}.yml`,
            text: formatRollbackWorkflow(stepInputs, naming),
        });
    }
    return files;
};

;// CONCATENATED MODULE: ./lib/migrate/translate.js













const convertSourceToReleases = (source, context) => {
    if (isSourceOfKind(source, FLAGGER_CANARY_KIND))
        return [convertFlaggerCanary(source, context)];
    if (isSourceOfKind(source, ARGO_ROLLOUT_KIND))
        return [convertArgoRollout(source, context)];
    if (isSourceOfKind(source, KRUISE_ROLLOUT_KIND))
        return [convertKruiseRollout(source, context)];
    return source.groupKind === WORKFLOW_SOURCE_TYPE ? convertK8sDeployWorkflow(source, context) : [];
};
const NON_SETTING_KEYS = ['apiVersion', 'kind', 'metadata', 'status'];
/** Adds a row to the migration report for each unrecognised field of the release's Kubernetes objects. */
const withUnrecognisedFieldRows = (rows) => [
    ...rows,
    ...[...new Set(rows.map(({ field }) => field.source))]
        .filter(({ groupKind }) => groupKind !== WORKFLOW_SOURCE_TYPE)
        .flatMap((source) => getRootField(source).children())
        .filter((field) => !NON_SETTING_KEYS.includes(field.key))
        .flatMap((field) => buildUnrecognisedFieldRows(field, rows)),
];
const planCutoverFromController = (source, context, { unlistedByNamespace }) => {
    if (source.file !== null || !isSourceOfKind(source, FLAGGER_CANARY_KIND, ARGO_ROLLOUT_KIND))
        return null;
    const unlistedResources = unlistedByNamespace?.get(source.namespace ?? '') ?? [];
    if (unlistedResources.length > 0)
        return (0,units/* problem */.CC)(`The cutover depends on resources that could not be listed: ${unlistedResources.map((resource) => `\`${resource}\``).join(', ')}. Grant \`list\` on them, then rerun \`migrate\`.`);
    const namespaceContext = {
        ...context,
        sources: context.sources.filter(({ namespace }) => namespace === source.namespace),
    };
    if (isSourceOfKind(source, ARGO_ROLLOUT_KIND))
        return planArgoCutover(source, namespaceContext);
    const provider = detectFlaggerMeshProvider(getSpecField(source), context.sources);
    return planFlaggerCutover(source, namespaceContext, provider);
};
const explainUnusedSource = (source) => {
    if (isSourceOfKind(source, ...REFERENCED_KINDS))
        return 'is not used by any converted release';
    if (isSourceOfKind(source, ARGO_EXPERIMENT_KIND))
        return 'is not supported. Every step compares the canary with stable instead';
    return /^(?:Canary|Rollout)\b/.test(source.groupKind)
        ? `is a \`${source.groupKind}\`, which is not from a supported API group`
        : null;
};
const listUnusedSources = (sources, releases) => {
    const usedSources = new Set(releases.flatMap(({ rows }) => rows.map(({ field }) => field.source)));
    const unusedSources = [];
    for (const source of sources) {
        const why = usedSources.has(source) ? null : explainUnusedSource(source);
        if (why === null)
            continue;
        unusedSources.push({
            location: getRootField(source).formatLocation(),
            reason: `\`${formatSourceName(source)}\` ${why}`,
        });
    }
    return unusedSources;
};
const getReleaseName = ({ rows, field }) => String(mergeConversionRowsIntoConfig(rows).config['deployment'] ?? field.source.name).replace(/^ksvc\//, '') || 'app';
const isReleaseRequested = (release, { deployment, namespace }) => {
    const { source } = release.field;
    const isInNamespace = namespace === null || (source.namespace ?? namespace) === namespace;
    return isInNamespace && (deployment === null || [getReleaseName(release), source.name].includes(deployment));
};
/** Converts each requested release to a config file and workflows that pass this action's validation. */
const convertAllReleases = (migrationSources, request) => {
    const context = { sources: migrationSources.sources, catalog: request.catalog };
    const releases = migrationSources.sources.flatMap((source) => convertSourceToReleases(source, context));
    const validatedReleases = releases
        .filter((release) => isReleaseRequested(release, request))
        .map((release) => ({
        ...release,
        name: getReleaseName(release),
        ...mergeAndValidateConvertedSettings(release.rows, request.catalog),
    }));
    const convertibleReleases = validatedReleases.filter(({ settings }) => settings !== null);
    const migrations = validatedReleases.map((release) => {
        const { settings, rows, name, ...rest } = release;
        if (settings === null)
            return { ...rest, name, rows: rows.filter(({ status }) => status !== 'carried'), files: [], cutover: null };
        const occurrence = convertibleReleases.filter((other) => other.name === name).indexOf(release) + 1;
        const naming = {
            releaseName: occurrence === 1 ? name : `${name}_${occurrence}`,
            isOnlyRelease: convertibleReleases.length === 1,
            actionRef: request.actionRef,
        };
        return {
            ...rest,
            name,
            rows: withUnrecognisedFieldRows(rows),
            files: buildMigrationFiles(settings.config, settings.inputs, naming, rows.some((row) => row.needsRollbackWorkflow)),
            cutover: planCutoverFromController(release.field.source, context, migrationSources),
        };
    });
    const skipped = [...migrationSources.skipped];
    if (request.deployment === null)
        skipped.push(...listUnusedSources(migrationSources.sources, releases));
    return { migrations, skipped };
};

// EXTERNAL MODULE: ./lib/front-ends/bootstrap/compose.js + 179 modules
var compose = __webpack_require__(13651);
// EXTERNAL MODULE: ./lib/front-ends/bootstrap/configure.js
var configure = __webpack_require__(4645);
// EXTERNAL MODULE: ./lib/front-ends/bootstrap/early-warnings.js
var early_warnings = __webpack_require__(36258);
// EXTERNAL MODULE: ./lib/front-ends/bootstrap/files/workspace-file.js
var workspace_file = __webpack_require__(62103);
// EXTERNAL MODULE: external "node:fs"
var external_node_fs_ = __webpack_require__(73024);
;// CONCATENATED MODULE: ./lib/front-ends/bootstrap/files/workspace-folder.js



const SKIPPED_FOLDERS = ['.git', 'node_modules', 'vendor'];
/** Lists YAML files recursively. Symlinks to folders are not followed. */
const walkYamlFiles = (workspace, folder) => {
    const files = [];
    for (const entry of (0,external_node_fs_.readdirSync)((0,external_node_path_.join)(workspace, folder), { withFileTypes: true })) {
        const path = external_node_path_.posix.join(folder, entry.name);
        if (entry.isDirectory()) {
            if (!SKIPPED_FOLDERS.includes(entry.name))
                files.push(...walkYamlFiles(workspace, path));
        }
        else if (/\.ya?ml$/i.test(entry.name))
            files.push(path);
    }
    return files;
};
/**
 * Lists the YAML files in a workspace folder and its subfolders. Returns null if the path is not a folder inside the
 * workspace.
 */
const listWorkspaceYamlFiles = (workspace, folder) => {
    const fullPath = (0,external_node_path_.join)(workspace, folder);
    if (!(0,external_node_fs_.existsSync)(fullPath) || !(0,external_node_fs_.statSync)(fullPath).isDirectory())
        return null;
    return (0,workspace_file/* isInsideWorkspace */.cm)(workspace, fullPath) ? walkYamlFiles(workspace, folder).toSorted() : null;
};

;// CONCATENATED MODULE: ./lib/front-ends/bootstrap/migrate.js


















const CLUSTER_SOURCE = 'cluster';
/** The size limit for a file to migrate allows for the `helm template` output of a whole platform. */
const MAX_SOURCE_FILE_KIB = 16_384;
const buildSourceNotFoundFinding = (message) => (0,position/* createConfigFinding */.At)('migrate-source-not-found', (0,position/* buildWholeInputPosition */.V0)('from'), message);
const resolveMigrationFiles = (workspace, inputPath) => {
    const relativePath = inputPath === workspace ? '.' : (0,configure/* toWorkspaceRelativePath */.oW)(inputPath, workspace) || '.';
    if (relativePath === CLUSTER_SOURCE)
        return (0,units/* problem */.CC)('`cluster` cannot be combined with paths. For a folder of that name, use `./cluster`');
    const pathError = (0,text_path/* findWorkspacePathProblem */.Z9)(relativePath, 'the files to migrate');
    if (pathError !== null)
        return (0,units/* problem */.CC)(pathError);
    const path = external_node_path_.posix.normalize(relativePath.replaceAll('\\', '/'));
    const yamlFiles = path.includes('*')
        ? listWorkspaceYamlFiles(workspace, '.')?.filter((file) => external_node_path_.posix.matchesGlob(file, path))
        : listWorkspaceYamlFiles(workspace, path);
    if (yamlFiles?.length)
        return (0,units.ok)(yamlFiles);
    if (yamlFiles === null) {
        const fileResult = (0,workspace_file/* readWorkspaceFile */.sL)(workspace, path, MAX_SOURCE_FILE_KIB);
        if (fileResult.kind === 'read')
            return (0,units.ok)([path]);
        if (fileResult.kind === 'refused')
            return (0,units/* problem */.CC)(fileResult.why);
    }
    return (0,units/* problem */.CC)(`No YAML file found at ${(0,words/* quoteUserValue */.FK)(path)} in the workspace. Check the path, and that the repository is checked out`);
};
const readMigrationSourcesFromFiles = ({ context }, paths) => {
    const workspace = context.workspace ?? process.cwd();
    const files = new Set();
    const issues = [];
    for (const path of paths) {
        const result = resolveMigrationFiles(workspace, path);
        if (result.ok)
            for (const file of result.value)
                files.add(file);
        else
            issues.push(buildSourceNotFoundFinding(result.problem));
    }
    if (issues.length > 0)
        return (0,units/* problem */.CC)((0,rejection/* rejectInvalidConfig */.td)(issues));
    const readSourceFile = (path) => {
        const fileResult = (0,workspace_file/* readWorkspaceFile */.sL)(workspace, path, MAX_SOURCE_FILE_KIB);
        if (fileResult.kind === 'read')
            return readSourcesFromFile({ path, text: fileResult.text });
        return { sources: [], skipped: fileResult.kind === 'refused' ? [{ location: path, reason: fileResult.why }] : [] };
    };
    return (0,units.ok)(mergeSourceReadResults([...files].map(readSourceFile)));
};
const connectAndReadMigrationSources = async (run, settings, namespace) => {
    const cluster = (0,compose/* connectToCluster */.St)(run, { settings, earlyWarnings: (0,early_warnings/* createEarlyWarningLog */.Y)(run) }, (0,compose/* generateRandomToken */.IY)());
    if (!cluster.ok)
        return (0,units/* problem */.CC)((0,rejection/* buildKubeconfigRejection */.NX)(cluster.problem));
    const searchNamespace = namespace === '*' ? '' : (namespace ?? cluster.value.defaultNamespace);
    const sources = await readMigrationSourcesFromCluster(cluster.value, searchNamespace, routers/* routeKinds */.t.map(({ kind }) => kind), run.cancelSignal);
    if (sources.kind === 'ok')
        return (0,units.ok)(sources.value);
    if (sources.kind !== 'forbidden')
        return (0,units/* problem */.CC)((0,rejection/* toRejectedOutcome */.GT)('cluster-unreachable', sources.message));
    const text = `${sources.message}. \`migrate\` needs the \`list\` permission on these resources`;
    return (0,units/* problem */.CC)((0,rejection/* toRejectedOutcome */.GT)('forbidden', text));
};
/**
 * Returns this action's `OWNER/REPO@REF` as the running workflow references it, or a placeholder if that is unknown.
 */
const getActionReference = ({ env }) => {
    const reference = `${env['GITHUB_ACTION_REPOSITORY'] ?? ''}@${env['GITHUB_ACTION_REF'] ?? ''}`;
    return /^[\w.-]+\/[\w.-]+@[\w./-]+$/.test(reference) ? reference : 'OWNER/canary-rollout@v1';
};
const runMigrateCommand = async (run) => {
    const { values, unknown } = run.inputs;
    // `migrate` ignores the config file. That file belongs to an already migrated release, and its `deployment` key would
    // exclude every other Deployment from the migration.
    const config = (0,config_read/* parseConfigToSpec */.O)({ inputs: values, unknownInputs: unknown, file: null }, configure/* ADAPTER_CATALOG */.mu);
    for (const finding of config.warnings) {
        if (finding.severity === 'note')
            run.log.headline((0,position/* formatFindingWithPosition */.sT)(finding));
        else
            run.log.warning((0,position/* formatFindingWithPosition */.sT)(finding));
    }
    if (config.kind !== 'control')
        return (0,units/* problem */.CC)((0,rejection/* rejectInvalidConfig */.td)((0,config_read/* listConfigErrors */.YH)(config)));
    const { namespace, deployment } = config.control;
    const paths = (0,text_tree/* splitOnCommasAndLines */.sC)((0,text_tree/* createInputTree */.ni)('from', values['from']?.trim() || '.')).map(({ text }) => text);
    const readsCluster = paths.join().toLowerCase() === CLUSTER_SOURCE;
    const sources = readsCluster
        ? await connectAndReadMigrationSources(run, config.settings, namespace)
        : readMigrationSourcesFromFiles(run, paths);
    if (!sources.ok)
        return sources;
    const options = {
        deployment,
        namespace: namespace === '*' ? null : namespace,
        actionRef: getActionReference(run),
        catalog: configure/* ADAPTER_CATALOG */.mu,
    };
    const translation = convertAllReleases(sources.value, options);
    if (translation.migrations.length > 0)
        return (0,units.ok)(translation);
    let filterText = '';
    if (deployment !== null)
        filterText += ` for ${(0,words/* quoteUserValue */.FK)(deployment)}`;
    if (options.namespace !== null)
        filterText += ` in ${(0,words/* quoteUserValue */.FK)(options.namespace)}`;
    const advice = readsCluster
        ? "Use `namespace: '*'` to search all namespaces"
        : 'Set `from` to other files, or to `cluster`';
    const notFoundFinding = buildSourceNotFoundFinding(`No Canary, Rollout or k8s-deploy step found${filterText}. ${advice}`);
    return (0,units/* problem */.CC)((0,rejection/* rejectInvalidConfig */.td)([
        notFoundFinding,
        ...translation.skipped.map(({ location, reason }) => buildSourceNotFoundFinding(`\`${location}\`: ${reason}`)),
    ]));
};
const toMigrationOutcome = (translation) => {
    if (!translation.ok)
        return translation.problem;
    const text = formatMigrationHeadline(translation.value);
    return { kind: 'accepted', reason: { code: 'translated', text, metric: null }, rollouts: [], failed: false };
};

// EXTERNAL MODULE: ./lib/front-ends/action/runner/annotations.js + 1 modules
var annotations = __webpack_require__(98804);
// EXTERNAL MODULE: ./lib/front-ends/action/runner/log.js
var runner_log = __webpack_require__(84364);
// EXTERNAL MODULE: ./lib/front-ends/action/runner/outputs.js
var runner_outputs = __webpack_require__(52056);
;// CONCATENATED MODULE: ./lib/front-ends/action/migrate.js










/** Runs `command: migrate` and returns the exit code. It posts no comment and no commit status. */
const runMigrateStep = async (step) => {
    const { log, context } = step;
    const translation = await runMigrateCommand(step);
    const now = clock/* systemClock */.m.now();
    const outcome = toMigrationOutcome(translation);
    const summaryFile = (0,reporters/* createJobSummaryWriter */.x$)({ context, warn: log.warning });
    await summaryFile.write(translation.ok
        ? renderMigrationSummary(translation.value)
        : (0,comment/* renderJobSummary */.qE)(outcome, { now, journal: [], pods: [], showsPodLogs: false }));
    if (translation.ok)
        log.block('Migration report', (0,plain_text/* markdownToPlainText */.i)(renderMigrationLog(translation.value)));
    else
        (0,annotations/* printOutcomeAnnotations */.c)(outcome, { now, failsStep: true }, runner_log/* printLine */.wi);
    const outputs = (0,result/* buildActionOutputs */.rJ)(outcome, { commentUrl: null, reportPath: summaryFile.path() });
    (0,runner_log/* tryWriteRunnerFile */.Jy)(log, 'outputs', () => (0,runner_outputs/* writeOutputs */.K)(outputs));
    log.headline(outputs.reason);
    return translation.ok ? 0 : 1;
};


/***/ })

};
