/**
 * The awk program that reduces a host's logs to its changes. It runs on the host, so a command's arguments never leave it.
 * A line "@NAME" begins each log. The output has one line for each change: Unix seconds, a type and its fields, between tabs.
 */
import { OWN_LOGIN_TAG, OWN_SUDO_VARIABLE } from '../../hosts/ssh/basics/own-marks.ts';

/**
 * A program that runs another one, such as env or sh, is shown with that one only if it is listed here. sudo's log does
 * not always show where a word ends, so any other word may be part of a secret.
 */
const KNOWN_PROGRAMS = `apk apt apt-get blockdev chattr chmod chown conntrack cp dd dmsetup dnf dpkg etcdctl ethtool
  fallocate firewall-cmd fsfreeze ip ip6tables iptables iptables-restore ln mount mv nft nmcli pkill prlimit reboot rm rpm
  sed setenforce swapoff sysctl systemctl tc timedatectl ufw umount yum zypper`.replaceAll(/\s+/g, ' ');

/** A login is marked as Synod's own within this time. */
export const MARK_SECONDS = 60;
const MAX_USER_LOOKUPS = 100;

/** Variables: `from` and `to` in Unix seconds, `zone` as `date +%z` prints it, and `year` and `month` of `to`. */
export const CHANGE_LOG_PROGRAM = String.raw`
function seconds(y, m, d, clock, offset,    days) {
  if (m < 3) { y--; m += 12 }
  days = 365 * y + int(y / 4) - int(y / 100) + int(y / 400) + int((153 * (m - 3) + 2) / 5) + d - 719469
  sub(/:/, "", offset)
  offset = (substr(offset, 1, 1) == "-" ? -1 : 1) * (substr(offset, 2, 2) * 3600 + substr(offset, 4, 2) * 60)
  return days * 86400 + substr(clock, 1, 2) * 3600 + substr(clock, 4, 2) * 60 + substr(clock, 7, 2) - offset
}
function iso(text, offset) {
  if (match(text, /(Z|[+-][0-9][0-9]:?[0-9][0-9])$/)) offset = substr(text, RSTART)
  return seconds(substr(text, 1, 4) + 0, substr(text, 6, 2) + 0, substr(text, 9, 2), substr(text, 12, 8), offset)
}
function say(at, fields) { if (at >= from && at <= to) printf "%.3f\t%s\n", at, fields }
function program(path) { sub(/.*\//, "", path); return substr(path, 1, 64) }
function userOf(uid,    command, line) {
  if (!(uid in users) && uid ~ /^[0-9]+$/ && lookups++ < ${MAX_USER_LOOKUPS}) {
    command = "timeout 1 getent passwd " uid " 2>/dev/null"
    command | getline line; close(command)
    users[uid] = substr(line, 1, index(line, ":") - 1)
  }
  return (uid in users) ? users[uid] : ""
}
# Any user can log under any program's name, and sudo logs as its caller. So only root's line may name somebody else.
function sudo(at, text, uid,    start, words, count, i, name, inner, user) {
  sub(/^ +/, "", text)
  start = index(text, " ; COMMAND=")
  if (!start || text !~ /^[^ ]+ : +(TTY|HOST|CHROOT|PWD)=/) return
  count = split(substr(text, start + 11), words, " ")
  name = program(words[1])
  if (name == "true" || name == "list" || words[2] == "${OWN_SUDO_VARIABLE}") return
  user = substr(text, 1, index(text, " ") - 1)
  if (uid != "0" && userOf(uid) != user) { if (userOf(uid) != "") return; user = "UID " uid }
  if (name ~ /^(env|(ba|da|z)?sh|nice|ionice|nohup|setsid|timeout|systemd-run)$/) {
    for (i = 2; i < count && words[i] ~ /^(-|[0-9]+s?$|[A-Za-z_][A-Za-z_0-9]*=)/; i++) ;
    inner = words[i]; sub(/^["\047]/, "", inner); inner = program(inner)
    if (inner == "" || !index(" ${KNOWN_PROGRAMS} ", " " inner " ")) inner = ""
  }
  say(at, "sudo\t" user "\t" name "\t" inner)
}
function entry(at, name, text, uid,    words) {
  split(text, words, " ")
  if (name ~ /^sudo(-rs)?$/) sudo(at, text, uid)
  else if (name == "${OWN_LOGIN_TAG}") marks[uid == "0" ? "root" : userOf(uid), words[3] " " words[4], int(at / ${MARK_SECONDS})] = 1
  else if (uid != "0") return
  else if (name ~ /^sshd/ && text ~ /^Accepted [^ ]+ for [^ ]+ from [^ ]+ port /) {
    loginAt[++logins] = at; login[logins] = words[4] " " words[6] " " words[8]
  }
  else if (name == "login" && text ~ /session opened for user /) { sub(/\(.*/, "", words[6]); say(at, "login\t" words[6]) }
  else if (name == "systemd-logind" && text ~ /^System is (rebooting|powering down|halting)/) say(at, "shutdown\t" (words[3] ~ /^rebooting/))
  else if (name == "systemd" && text ~ /^Startup finished/ && at < booted) say(at, "boot")
}
# A file does not say who wrote a line, so all count as root's.
function syslog(at, field,    name) {
  name = $field; sub(/[\[:].*/, "", name)
  if (name != "systemd" || $field ~ /\[1\]/) entry(at, name, substr($0, index($0, " " $field " ") + length($field) + 2), "0")
}
function json(name,    rest) {
  if (!match($0, "\"" name "\" ?: ?\"")) return ""
  rest = substr($0, RSTART + RLENGTH)
  gsub(/\\\\/, "?", rest); gsub(/\\"/, "\047", rest)
  return substr(rest, 1, index(rest, "\"") - 1)
}
function isMarked(user, peer, at,    slot) {
  slot = int(at / ${MARK_SECONDS})
  return ((user, peer, slot) in marks) || ((user, peer, slot + 1) in marks)
}
function package(at, action, name) { if (!seen[name, action == "removed"]++ || source != "rpm") say(at, "package\t" action "\t" name) }
BEGIN { say(booted, "boot") }
/^@cut$/ { isCut = 1; next }
/^@[a-z]+$/ { source = substr($0, 2); next }
source == "journal" && /[}]$/ { entry(json("__REALTIME_TIMESTAMP") / 1000000, json("SYSLOG_IDENTIFIER"), json("MESSAGE"), json("_UID")) }
source == "syslog" {
  if (/^[0-9][0-9][0-9][0-9]-/) { at = iso($1, zone); field = 3 }
  else if (/^[A-Z][a-z][a-z] +[0-9]+ [0-9:]+ /) {
    m = (index("JanFebMarAprMayJunJulAugSepOctNovDec", $1) + 2) / 3
    at = seconds(year - (m > month + 1), m, $2, $3, zone); field = 5
  }
  else next
  if (isCut && at > from) print "0\tcut"
  isCut = 0
  if (at >= from && (!journal || at < journal)) syslog(at, field)
}
source == "dpkg" && $3 ~ /^(install|upgrade|remove)$/ {
  sub(/:.*/, "", $4)
  package(iso($1 " " $2, zone), $3 == "install" ? "installed" : $3 "d", $4 " " ($3 == "remove" ? $5 : $6))
}
source == "dnf" && $3 ~ /^(Installed|Upgrade|Downgrade|Erase):$/ && (at = iso($1, zone)) >= from {
  package(at, $3 == "Erase:" ? "removed" : $3 == "Installed:" ? "installed" : tolower(substr($3, 1, length($3) - 1)) "d", $4)
}
source == "rpm" && /^[0-9]+ / { package($1 + 0, "installed", $2) }
source == "apk" && /^Running / { apkAt = iso($(NF - 1) " " $NF, "Z") }
source == "apk" && sub(/^\( *[0-9]+\/[0-9]+\) /, "") && $1 ~ /^(Installing|Upgrading|Downgrading|Purging)$/ {
  gsub(/[()]/, "", $NF); sub(/ing$/, "ed", $1)
  package(apkAt, $1 == "Purged" ? "removed" : tolower($1), $2 " " $NF)
}
source == "timeout" { print "0\ttimeout"; source = "" }
END {
  for (i = 1; i <= logins; i++) {
    split(login[i], parts, " "); peer = parts[2] " " parts[3]
    if (!isMarked(parts[1], peer, loginAt[i]) && !isMarked("root", peer, loginAt[i])) say(loginAt[i], "login\t" parts[1] "\t" parts[2])
  }
}
`;
