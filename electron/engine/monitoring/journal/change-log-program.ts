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
function sudo(at, text,    start, words, count, i, name, inner) {
  sub(/^ +/, "", text)
  start = index(text, " ; COMMAND=")
  if (!start || text !~ /^[^ ]+ : +(TTY|HOST|CHROOT|PWD)=/) return
  count = split(substr(text, start + 11), words, " ")
  name = program(words[1])
  if (name == "true" || name == "list" || words[2] == "${OWN_SUDO_VARIABLE}") return
  if (name ~ /^(env|(ba|da|z)?sh|nice|ionice|nohup|setsid|timeout|systemd-run)$/) {
    for (i = 2; i < count && words[i] ~ /^(-|[0-9]+s?$|[A-Za-z_][A-Za-z_0-9]*=)/; i++) ;
    inner = words[i]; sub(/^["\047]/, "", inner); inner = program(inner)
    if (inner == "" || !index(" ${KNOWN_PROGRAMS} ", " " inner " ")) inner = ""
  }
  say(at, "sudo\t" substr(text, 1, index(text, " ") - 1) "\t" name "\t" inner)
}
function syslog(at, field,    name, text, words) {
  name = $field; sub(/[\[:].*/, "", name)
  text = substr($0, index($0, " " $field " ") + length($field) + 2)
  split(text, words, " ")
  if (name ~ /^sudo(-rs)?$/) sudo(at, text)
  else if (name ~ /^sshd/ && text ~ /^Accepted [^ ]+ for [^ ]+ from [^ ]+ port /) {
    loginAt[++logins] = at; login[logins] = words[4] "\t" words[6]; latest[words[6] " " words[8]] = logins
  }
  else if (name == "${OWN_LOGIN_TAG}") delete login[latest[words[3] " " words[4]]]
  else if (name == "login" && text ~ /session opened for user /) { sub(/\(.*/, "", words[6]); say(at, "login\t" words[6]) }
  else if (name == "systemd-logind" && text ~ /^System is (rebooting|powering down|halting)/) say(at, "shutdown\t" (words[3] ~ /^rebooting/))
  else if (name == "systemd" && $field ~ /\[1\]/ && text ~ /^Startup finished/ && at < booted) say(at, "boot")
}
function package(at, action, name) { if (!seen[name, action == "removed"]++ || source != "rpm") say(at, "package\t" action "\t" name) }
BEGIN { say(booted, "boot") }
/^@[a-z]+$/ { source = substr($0, 2); next }
source == "journal" && /^[0-9]+\.[0-9]+ / { syslog($1 + 0, 3) }
source == "syslog" {
  if (/^[0-9][0-9][0-9][0-9]-/) { at = iso($1, zone); field = 3 }
  else if (/^[A-Z][a-z][a-z] +[0-9]+ [0-9:]+ /) {
    m = (index("JanFebMarAprMayJunJulAugSepOctNovDec", $1) + 2) / 3
    at = seconds(year - (m > month + 1), m, $2, $3, zone); field = 5
  }
  else next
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
END { for (i = 1; i <= logins; i++) if (i in login) say(loginAt[i], "login\t" login[i]) }
`;
