<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
    <modelVersion>4.0.0</modelVersion>
    <parent>
        <groupId>dev.quorate</groupId>
        <artifactId>quorate</artifactId>
        <version>0.4.0-SNAPSHOT</version>
        <relativePath>../../pom.xml</relativePath>
    </parent>

    <artifactId>quorate-cli-commands</artifactId>
    <name>Quorate: cli/commands</name>
    <description>The commands, their options and their output.</description>

    <dependencies>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-certs-base</artifactId>
        </dependency>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-certs-pki</artifactId>
        </dependency>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-etcd-manager-core</artifactId>
        </dependency>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-etcd-manager-services</artifactId>
        </dependency>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-backup-core</artifactId>
        </dependency>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-backup-services</artifactId>
        </dependency>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-restore-core</artifactId>
        </dependency>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-restore-services</artifactId>
        </dependency>
        <!-- A plug-in that one command calls: backup export-files. -->
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-restore-nodes</artifactId>
        </dependency>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-cli-services</artifactId>
        </dependency>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-cli-daemon</artifactId>
        </dependency>

        <dependency>
            <groupId>com.fasterxml.jackson.core</groupId>
            <artifactId>jackson-annotations</artifactId>
        </dependency>
        <dependency>
            <groupId>info.picocli</groupId>
            <artifactId>picocli</artifactId>
        </dependency>
        <dependency>
            <groupId>org.snakeyaml</groupId>
            <artifactId>snakeyaml-engine</artifactId>
        </dependency>
        <dependency>
            <groupId>tools.jackson.core</groupId>
            <artifactId>jackson-core</artifactId>
        </dependency>
        <dependency>
            <groupId>tools.jackson.core</groupId>
            <artifactId>jackson-databind</artifactId>
        </dependency>

        <dependency>
            <groupId>org.slf4j</groupId>
            <artifactId>slf4j-simple</artifactId>
            <scope>runtime</scope>
        </dependency>

        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-certs-base</artifactId>
            <type>test-jar</type>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-etcd-manager-core</artifactId>
            <type>test-jar</type>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-backup-core</artifactId>
            <type>test-jar</type>
            <scope>test</scope>
        </dependency>
        <!-- Some tests use these plug-ins. -->
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-backup-s3</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-restore-statefulset</artifactId>
            <scope>test</scope>
        </dependency>
        <dependency>
            <groupId>dev.quorate</groupId>
            <artifactId>quorate-cli-services</artifactId>
            <type>test-jar</type>
            <scope>test</scope>
        </dependency>

        <!-- Lets the launcher's tests wait for background processes. -->
        <dependency>
            <groupId>org.awaitility</groupId>
            <artifactId>awaitility</artifactId>
            <scope>test</scope>
        </dependency>
    </dependencies>

    <build>
        <plugins>
            <plugin>
                <groupId>org.apache.maven.plugins</groupId>
                <artifactId>maven-dependency-plugin</artifactId>
                <configuration>
                    <!-- The compiler needs it for the supertypes of jackson-databind. -->
                    <ignoredNonTestScopedDependencies combine.children="append">
                        <dependency>tools.jackson.core:jackson-core</dependency>
                    </ignoredNonTestScopedDependencies>
                </configuration>
            </plugin>
        </plugins>
    </build>
</project>
