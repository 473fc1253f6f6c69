package dev.quorate.manager.host.local;

import dev.quorate.io.DurableFiles;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.HostContract;
import dev.quorate.manager.host.MemberRecord.State;
import dev.quorate.manager.spec.HostSpec;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;

class LocalHostContractTest extends HostContract {
    private FakeMember member;

    @BeforeEach
    void create(@TempDir Path scratch) throws IOException {
        member = new FakeMember(scratch);
    }

    @AfterEach
    void close() throws Exception {
        member.close();
    }

    @Override
    protected Host hosts() {
        return member.local;
    }

    @Override
    protected HostSpec host() {
        return member.host;
    }

    @Override
    protected Host.LaunchSpec launch(State state) throws IOException {
        return member.launchSpec(state);
    }

    @Override
    protected void deleteData() throws IOException {
        DurableFiles.deleteTree(member.paths.member());
    }
}
