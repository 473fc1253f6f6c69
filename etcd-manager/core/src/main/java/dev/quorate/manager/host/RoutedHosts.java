package dev.quorate.manager.host;

import dev.quorate.Problem;
import dev.quorate.certs.MemberFiles;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.HostPath;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Passes each call to the implementation for this machine or for servers.
public record RoutedHosts(Hosts local, Hosts servers) implements Hosts {
    private Hosts of(HostSpec host) {
        return host.local() ? local : servers;
    }

    @Override
    public Hosts fenced(Fence lock) {
        return new RoutedHosts(local.fenced(lock), servers.fenced(lock));
    }

    @Override
    public void claim(HostSpec host) throws IOException {
        of(host).claim(host);
    }

    @Override
    public HostFacts inspect(HostSpec host) throws IOException {
        return of(host).inspect(host);
    }

    @Override
    public Optional<HostFacts> inspect(HostSpec host, Duration deadline)
            throws IOException, InterruptedException {
        return of(host).inspect(host, deadline);
    }

    @Override
    public boolean diskHangs(HostSpec host) throws InterruptedException {
        return of(host).diskHangs(host);
    }

    @Override
    public boolean reaches(HostSpec host, HostSpec to, Duration deadline)
            throws IOException, InterruptedException {
        return of(host).reaches(host, to, deadline);
    }

    @Override
    public void writeRecord(HostSpec host, MemberRecord memberRecord) throws IOException {
        of(host).writeRecord(host, memberRecord);
    }

    @Override
    public void start(HostSpec host, LaunchSpec launch) throws IOException, InterruptedException {
        of(host).start(host, launch);
    }

    @Override
    public void stop(HostSpec host, Duration timeout) throws IOException, InterruptedException {
        of(host).stop(host, timeout);
    }

    @Override
    public Optional<HostPath> quarantine(HostSpec host, String reason) throws IOException {
        return of(host).quarantine(host, reason);
    }

    @Override
    public void installData(HostSpec host, Path preparedMember) throws IOException {
        of(host).installData(host, preparedMember);
    }

    @Override
    public List<String> log(HostSpec host, int linesMax) throws IOException {
        return of(host).log(host, linesMax);
    }

    @Override
    public void rotateLog(HostSpec host) throws IOException {
        of(host).rotateLog(host);
    }

    @Override
    public List<QuarantinedData> listQuarantined(HostSpec host) throws IOException {
        return of(host).listQuarantined(host);
    }

    @Override
    public void purgeQuarantined(HostSpec host, String name) throws IOException {
        of(host).purgeQuarantined(host, name);
    }

    @Override
    public void installCertificates(HostSpec host, String member, MemberFiles files)
            throws IOException {
        of(host).installCertificates(host, member, files);
    }

    @Override
    public void copyData(HostSpec host, Optional<String> quarantined, Path target)
            throws IOException {
        of(host).copyData(host, quarantined, target);
    }

    @Override
    public RestoreSite inspectForRestore(HostSpec host, EtcdVersion version) throws IOException {
        return of(host).inspectForRestore(host, version);
    }

    @Override
    public void stageData(HostSpec host, Upload preparedMember) throws IOException {
        of(host).stageData(host, preparedMember);
    }

    @Override
    public void discardStaged(HostSpec host) throws IOException {
        of(host).discardStaged(host);
    }

    @Override
    public void install(HostSpec host, EtcdBinaries binaries)
            throws IOException, InterruptedException {
        of(host).install(host, binaries);
    }

    @Override
    public Optional<Problem> checkV2Store(HostSpec host, EtcdBinaries binaries)
            throws IOException, InterruptedException {
        return of(host).checkV2Store(host, binaries);
    }

    @Override
    public void close() {
        local.close();
        servers.close();
    }
}
