/**
 * Returns the Perl program that waits for a command of sshd. A shell cannot tell `exit 143` from SIGTERM, and Node.js starts too slowly.
 *
 * The command gets its own session and the terminal, as it does from sshd. The parent forwards a client's signals, and ends
 * in the same way as the command. A second child writes the note, and forwards SIGKILL.
 * The text has no single quote, because the shell script quotes it. Perl's modules for the constants would cost milliseconds.
 */
export const parentProgram = (identifier: string): string => String.raw`#!perl
my ($TIOCSCTTY, $TIOCNOTTY, $AF_UNIX, $SOCK_DGRAM, $MSG_DONTWAIT) = (0x540E, 0x5422, 1, 2, 64);
my ($parent, $shell, $name) = ($$, @ARGV);
my ($command) = delete @ENV{qw(PACT_COMMAND PERL_BADLANG)};
$0 = "record-session";
# tcsh ignores these while it reads /etc/csh.cshrc.
$SIG{$_} = "DEFAULT" for qw(INT QUIT TERM);
my $can_lead = eval { require XSLoader; XSLoader::load("POSIX"); 1 };
my $has_terminal = $can_lead && -t STDIN && do { local $SIG{HUP} = "IGNORE"; ioctl STDIN, $TIOCNOTTY, 0 };
my $child = fork // exit 254;
if (!$child) {
  POSIX::setsid() if $can_lead;
  ioctl STDIN, $TIOCSCTTY, 0 if $has_terminal;
  exec { $shell } $name, "-c", $command or exit 127;
}
sub forward { kill $_[0], -$child or kill $_[0], $child }
my @forwarded = qw(HUP INT QUIT TERM USR1 USR2);
$SIG{$_} = "IGNORE" for @forwarded, "PIPE";
pipe my $reader, my $writer;
if (!$has_terminal) { close $_ for *STDIN, *STDOUT, *STDERR }
if ((fork // 1) == 0) {
  setpgrp;
  close $writer;
  my $status = <$reader> // do { forward "KILL"; 137 };
  socket my $log, $AF_UNIX, $SOCK_DGRAM, 0;
  send $log, "SYSLOG_IDENTIFIER=${identifier}\nPACT_NOTE=exit $parent 0 $status 0 .\n", $MSG_DONTWAIT,
    pack "S Z108", $AF_UNIX, "/run/systemd/journal/socket";
  exit;
}
$SIG{$_} = \&forward for @forwarded;
waitpid $child, 0;
my $signal = $? & 127;
my $status = $signal ? 128 + $signal : $? >> 8;
print $writer $status;
close $writer;
wait;
$SIG{$_} = "DEFAULT" for @forwarded, "PIPE";
# With other signals, this process could overwrite the core file of the command.
kill $signal =~ /^(1|2|10|12|13|14|15)$/ ? $signal : "KILL", $$ if $signal;
exit $status;
__END__`;
