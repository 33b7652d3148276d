let library;
for (const name of ["ExitCode","addPath","debug","endGroup","error","exportVariable","getBooleanInput","getIDToken","getInput","getMultilineInput","getState","group","info","isDebug","markdownSummary","notice","platform","saveState","setCommandEcho","setFailed","setOutput","setSecret","startGroup","summary","toPlatformPath","toPosixPath","toWin32Path","warning"])
  Object.defineProperty(exports, name, { enumerable: true, get: () => (library ??= require('./libraries/actions-core.js'))[name] });
