// The `prepublishOnly` script of every package. Only the staged copy has the finished files, and npm never takes a version twice.
// `changeset publish` shows only the command of a failed script, so that command repeats the advice in a comment.
console.error(
  'cannot publish from the checkout, because its packages lack the manual and the license: run pnpm release --publish',
);
process.exitCode = 1;
